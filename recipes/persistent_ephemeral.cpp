#include "recipes/persistent_ephemeral.hpp"

#include "recipes/reconciler.hpp"

#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;

/// The coroutines take a copy, so that the object may be moved or destroyed while they wait.
struct PersistentEphemeral::Share {
    static asio::awaitable<void> set_data(Share self, std::string data) {
        self.node->set_data(self.owner, std::move(data));
        co_await self.node->established(self.owner);
    }
    static asio::awaitable<void> close(Share self) {
        const bool ended = self.owner->left || self.owner->failure;
        self.node->remove(self.owner);
        if (!ended) co_await self.node->removed();
    }

    std::shared_ptr<Reconciler> node;
    std::shared_ptr<Reconciler::Owner> owner;
};

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is installed
PersistentEphemeral::PersistentEphemeral(const client::Handle& client, std::string path, std::string data,
                                         Leftover leftover, client::AclList acl)
    : PersistentEphemeral(client, path, std::move(data), leftover, std::move(acl), Content::kAny) {}

PersistentEphemeral::PersistentEphemeral(const client::Handle& client, const std::string& path, std::string data,
                                         Leftover leftover, client::AclList acl, Content content)
    : share_(std::make_unique<Share>(
          Reconciler::of(client, path),
          std::make_shared<Reconciler::Owner>(std::make_shared<Reconciler::Value>(std::move(data)), leftover,
                                              std::move(acl), content == Content::kServiceInstance))) {
    share_->node->add(share_->owner);
}

PersistentEphemeral::PersistentEphemeral(PersistentEphemeral&&) noexcept = default;

PersistentEphemeral& PersistentEphemeral::operator=(PersistentEphemeral&& other) noexcept {
    std::swap(share_, other.share_);
    return *this;
}

PersistentEphemeral::~PersistentEphemeral() {  // NOLINT(bugprone-exception-escape)
    if (share_) share_->node->remove(share_->owner);
}

asio::awaitable<void> PersistentEphemeral::established() { return share_->node->established(share_->owner); }
bool PersistentEphemeral::present() const { return share_->node->present(*share_->owner); }
asio::awaitable<void> PersistentEphemeral::set_data(std::string data) {
    return Share::set_data(*share_, std::move(data));
}
void PersistentEphemeral::guard_data() { share_->node->guard_data(*share_->owner); }
asio::awaitable<void> PersistentEphemeral::close() { return Share::close(*share_); }
const std::string& PersistentEphemeral::path() const { return share_->node->path(); }
std::string PersistentEphemeral::data() const { return share_->owner->value->data; }
boost::system::error_code PersistentEphemeral::failure() const { return share_->node->failure(*share_->owner); }
bool PersistentEphemeral::stopped() const { return share_->owner->failure.failed(); }

}  // namespace zabd::recipes
