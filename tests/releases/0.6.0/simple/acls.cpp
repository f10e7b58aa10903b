// <zabd/zabd.hpp> in C++17: recipes with ACLs, and a callback that throws.
#include <zabd/zabd.hpp>

#include <future>
#include <iostream>

using namespace std::chrono_literals;
using namespace zabd::simple;

namespace {

void check(bool holds, const std::string& what) {
    if (!holds) throw std::logic_error("wrong: " + what);
    std::cout << what << '\n';
}

void recipes_with_acls(Client& owner, const Client& stranger) {
    owner.add_auth("digest", "ann:secret");
    const std::vector<Acl> acl{{31, "auth", ""}};
    const LockOptions options{"ann", Flavor::kBoth, acl, /*container_parents=*/true};
    const auto grant = Lock(owner, "/locks/own", options).acquire(0ms);
    check(grant && owner.get_acl(grant->path()).at(0).scheme == "digest", "a free lock without a wait, with an ACL");
    try {
        (void)Lock(stranger, "/locks/own").try_acquire();
        check(false, "a stranger is refused");
    } catch (const Error& error) {
        check(error.code() == Errc::kNoAuth && !error.is_retryable(), "a stranger is refused");
    }
    check(Barrier(owner, "/gate", acl).set() && owner.get_acl("/gate").at(0).scheme == "digest", "a barrier");
    DoubleBarrier round(owner, "/round", 1, acl);
    check(round.enter(60s) && round.leave(60s), "a double barrier");
}

void failing_callback(const std::string& servers) {
    std::promise<std::exception_ptr> reported;
    Options options;
    options.on_callback_error = [&](std::exception_ptr error) { reported.set_value(error); };
    Client client(servers, options);
    const Watch watch = client.watch("/watched", [](const Event& event) {
        if (event.type == Event::Type::kCreated) throw std::runtime_error("from the callback");
    });
    client.create("/watched");
    check(reported.get_future().get() != nullptr, "a callback's exception");
}

}  // namespace

int main(int argc, char** argv) {
    const std::string servers = argc > 1 ? argv[1] : "127.0.0.1:2181";
    Client owner(servers);
    recipes_with_acls(owner, Client(servers));
    failing_callback(servers);
}
