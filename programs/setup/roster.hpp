// The members and applications for which `zabd init` writes bundles: the content of ensemble.conf.
//
// Rules     No id passes to another server. A change that has been made already succeeds, and does nothing.
//           A running ensemble's own list of members overrules this one.
// Effects   none.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "programs/setup/properties_text.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace zabd::setup {

class Roster {
public:
    /// `name` tells the bundles of different ensembles apart.
    static Result<Roster> of_founders(std::string name, const std::vector<std::string>& hosts);
    /// The text of an error continues the file's name.
    static Result<Roster> parse(const PropertiesText& file);
    [[nodiscard]] std::string text() const;

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const wire::EnsembleLines& members() const { return members_; }
    /// With their hosts.
    [[nodiscard]] const std::map<ServerId, std::string>& removed() const { return removed_; }
    [[nodiscard]] const std::set<std::string>& clients() const { return clients_; }
    /// The fingerprints of replaced secrets and keys, which a join revokes. With the secret's file, or the key's holder.
    [[nodiscard]] const std::map<std::string, std::string>& retired() const { return retired_; }
    [[nodiscard]] bool is_founder(ServerId id) const { return id <= last_founder_; }
    /// The one of `running` that `id` replaces, also by way of others that have never joined.
    [[nodiscard]] std::optional<ServerId> predecessor_among(const wire::EnsembleLines& running, ServerId id) const;
    [[nodiscard]] std::optional<ServerId> id_of(const std::string& host) const;
    /// Whether these are the current members or the founders, in any order.
    [[nodiscard]] bool has_hosts(const std::vector<std::string>& hosts) const;

    /// The new member gets the ports of the others.
    Result<ServerId> add(const std::string& host);
    Result<ServerId> remove(const std::string& host);
    Result<void> replace(const std::string& leaving, ServerId successor);
    /// Takes back the last removal of this host, which keeps its id. Its successor becomes a further member.
    Result<void> reinstate(const std::string& host);
    Result<void> add_client(const std::string& name);
    void retire(const std::string& fingerprint, const std::string& holder) { retired_.emplace(fingerprint, holder); }
    void unretire(const std::string& fingerprint) { retired_.erase(fingerprint); }

private:
    [[nodiscard]] Result<ServerId> last_removed(const std::string& host) const;
    Result<void> insert(ServerId id, const std::string& host);

    std::string name_;
    wire::EnsembleLines members_;
    ServerId last_founder_{};
    std::map<ServerId, std::string> removed_;
    std::map<ServerId, ServerId> predecessors_;
    std::set<std::string> clients_;
    std::map<std::string, std::string> retired_;
};

}  // namespace zabd::setup
