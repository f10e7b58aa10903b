#include "server/system/hung_files.hpp"

#include "tests/catch.hpp"

namespace zabd::server {

TEST_CASE("a file is known by the key that names it or its nearest directory", "[server][hang]") {
    config::Config config;
    config.file = "/etc/zabd/zoo.cfg";
    config.data_dir = "/data/";
    config.log_dir = "relative/log";
    config.settings = {{"zabd.archive.directory", "/data/archive", ""},
                       {"zabd.audit.file", "", ""},
                       {"admin.commandURL", "/commands", ""}};
    const auto [file, key] = GENERATE(table<std::string, std::string>({
        {"/data", "dataDir"},
        {"/data/zabd/lock", "dataDir"},
        {"./relative/log/zabd", "dataLogDir"},
        {"/data/archive/base", "zabd.archive.directory"},
        {"/data/archives", "dataDir"},
        {"/etc/zabd/zoo.cfg.tmp", "zoo.cfg"},
        {"/commands/keytab", "a file of its configuration"},
    }));
    CHECK(key_of_file(config, file) == key);
}

}  // namespace zabd::server
