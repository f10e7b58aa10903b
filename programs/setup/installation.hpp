// Puts a bundle's files in place on its machine.
//
// Rules     A file follows the bundle until somebody edits it on the machine; the copy of the last bundle in
//           /etc/zabd/bundle tells. If both have changed, the join fails. So does a change of the CA that would cut this
//           member off. Data are never replaced; those of the package's standalone server are set aside.
// Order     That copy is written last, and every step may be repeated.
#pragma once

#include "programs/setup/bundle.hpp"
#include "programs/setup/service.hpp"
#include "storage/layout.hpp"

#include <optional>
#include <ostream>
#include <set>
#include <string>

namespace zabd::setup {

class Installation {
public:
    /// Refuses a machine that has the files of another server. Changes nothing.
    static Result<Installation> inspect(const Bundle& bundle, std::ostream& out);

    /// The zoo.cfg that install() leaves. The server lines of an installed one stay.
    [[nodiscard]] const PropertiesText& settings() const { return settings_; }
    [[nodiscard]] storage::Layout layout() const;

    /// "super:PASSWORD" of the last bundle, if this one has another. Otherwise empty.
    [[nodiscard]] std::string replaced_super_login() const;

    /// Writes, reads and lists as the server will, if the bucket or its credentials are new on this machine. It changes
    /// nothing, except that it creates the service's user.
    Result<void> prove_bucket() const;

    /// Returns whether a running server needs a restart.
    Result<bool> install();

    // After install():

    /// Updates zoo.cfg and zabctl.conf.
    Result<void> list_members(const wire::EnsembleLines& members);
    /// From its next start, the server may found an ensemble with all other voters. ZooKeeper's file `initialize` would not
    /// do: with it, a member that has lost its disk votes, and so may elect one that lacks acknowledged writes.
    /// The new ensemble is closed, even if the bundle's zoo.cfg or the installed one names no first tenants.
    Result<void> allow_founding();

private:
    Installation(const Bundle& bundle, std::ostream& out) : bundle_(&bundle), out_(&out), settings_(bundle.settings) {}

    Result<void> choose_settings();
    Result<void> follow_settings(PropertiesText present);
    Result<void> choose_credentials();
    Result<void> choose(const char* name, const std::string& present, const std::string& former,
                        const std::string& offered);
    Result<void> check_change_of_ca() const;
    Result<void> check_crl() const;
    Result<void> check_archive_password() const;
    Result<void> check_unused() const;
    Result<void> retire_standalone() const;
    Result<void> install_credentials() const;
    Result<void> install_token() const;
    Result<bool> install_settings() const;
    Result<void> replace_settings() const;
    Result<void> update(const Path& file, const std::string& text, const Access& access) const;

    const Bundle* bundle_;
    std::ostream* out_;
    PropertiesText settings_;
    std::optional<Bundle> former_;
    std::set<std::string> following_;  // the files that get the bundle's text; of zabctl.conf, its login
    bool has_standalone_ = false;
    ServiceUser owner_;
};

}  // namespace zabd::setup
