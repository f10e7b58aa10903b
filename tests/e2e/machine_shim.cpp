// To be preloaded: a machine with 128 processors and names of its own. The folder ZABD_NAMES has a file for each name,
// which says what it means (tests/mock_resolver.hpp).
#include "tests/mock_resolver.hpp"

#include <cstdlib>
#include <fstream>

extern "C" int get_nprocs() noexcept { return 128; }

extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** result) {
    const auto meaning = [](const std::string& asked) {
        std::string text;
        if (const char* folder = std::getenv("ZABD_NAMES")) std::getline(std::ifstream(folder + ("/" + asked)), text);
        return text;
    };
    return zabd::mock_getaddrinfo(meaning, name, service, hints, result);
}
