#include "tests/sim/degraded/load_client.hpp"

namespace zabd::sim::degraded {

namespace {

ClientOptions client_options(const ClientPlan& plan) {
    ClientOptions options;
    options.timeout_ms = static_cast<std::int32_t>(plan.timeout / milliseconds(1));
    options.pipeline_max = plan.pipeline;
    options.think_max = 4 * plan.period;
    options.mix.locks = 100;
    options.mix.data_bytes_max = 50;
    options.looks_per_timeout = 60;  // real clients ping on time
    return options;
}

}  // namespace

LoadClient::LoadClient(Stage& stage, ClientId id, const ClientPlan& plan, Server& server, Checkers& checkers)
    : stage_(stage),
      plan_(plan),
      path_(plan.load == Load::kTtlOwner ? fmt::format("{}{}", kTtlPrefix, id) : "/"),
      client_(stage, id, client_options(plan), {&server}, checkers) {
    client_.on_progress = [this] { send_due(); };
    if (plan.load != Load::kMixed) client_.rest();
    if (!plan.joins) client_.start();
}

void LoadClient::start_load() {
    if (plan_.joins) stage_.queue.after(*plan_.joins, [this] { client_.start(); });
    if (plan_.dies) stage_.queue.after(*plan_.dies, [this] { die(); });
    if (plan_.watches) {
        const wire::AddWatchRequest watch{path_, wire::AddWatchMode::kPersistent};
        client_.ask_if_open({wire::OpCode::kAddWatch, path_, wire::encoded(watch)});
    }
    if (plan_.load == Load::kTtlOwner) {
        const wire::AclList acl{{wire::kAllPermissions, {"world", "anyone"}}};
        const wire::CreateTtlRequest create{path_, "", acl, wire::CreateMode::kPersistentTtl,
                                            2 * plan_.period / milliseconds(1)};
        client_.ask_if_open({wire::OpCode::kCreateTtl, path_, wire::encoded(create)});
    }
    loading_ = plan_.load != Load::kIdle && plan_.load != Load::kMixed;
    stage_.queue.after(stage_.random.between(Duration(0), plan_.period), [this] { begin_period(); });
}

void LoadClient::stop_load() {
    loading_ = false;
    client_.rest();
}

void LoadClient::begin_period() {
    if (!loading_) return;
    stage_.queue.after(plan_.period, [this] { begin_period(); });
    due_ = true;
    send_due();
}

void LoadClient::send_due() {
    while (loading_ && due_ && client_.open() && client_.unanswered() < plan_.pipeline) {
        client_.ask_if_open(next_request());
        due_ = plan_.load == Load::kSaturating;
    }
}

void LoadClient::die() {
    dead_ = true;
    if (plan_.dies_silently) link().cut(Link::Cut::kBoth);
    client_.retire();
}

ClientRequest LoadClient::next_request() const {
    if (plan_.load == Load::kReader)
        return {wire::OpCode::kExists, path_, wire::encoded(wire::ReadRequest{path_, false})};
    const std::string data(plan_.write_bytes, 'x');
    return {wire::OpCode::kSetData, path_, wire::encoded(wire::SetDataRequest{path_, data})};
}

}  // namespace zabd::sim::degraded
