// A member's bundle: the directory that `zabd init` writes, and `zabd join` installs.
#pragma once

#include "programs/setup/files.hpp"
#include "programs/setup/properties_text.hpp"
#include "programs/setup/roster.hpp"

#include <string>
#include <utility>
#include <vector>

namespace zabd::setup {

struct Bundle {
    Roster roster{};
    ServerId id{};  // of one of the roster's members
    PropertiesText settings{};
    std::string ca{};
    std::string key_store{};
    std::string token{};
    std::string store_environment{};
    std::string zabctl{};
    std::string issued{};   // the certificates of all members and applications; none in a bundle of 0.6.0
    std::string written{};  // the time of its last change, as a line. A later one is greater
    Path source{};          // the directory from which it was read

    /// Refuses an incomplete copy.
    static Result<Bundle> read(const Path& directory);
    /// Their names and texts. The roster goes last, so a directory that has it has all files.
    [[nodiscard]] std::vector<std::pair<const char*, std::string>> files() const;
    [[nodiscard]] Result<void> write(const Path& directory) const;

    [[nodiscard]] const wire::EnsembleServer& server() const { return roster.members().servers.at(id); }
    [[nodiscard]] std::string id_line() const;
};

Result<Roster> read_roster(const Path& directory);

}  // namespace zabd::setup
