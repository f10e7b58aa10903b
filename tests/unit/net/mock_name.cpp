#include "tests/unit/net/mock_name.hpp"

#include "net/dns/lookup.hpp"
#include "tests/catch.hpp"
#include "tests/mock_resolver.hpp"
#include "tests/waiting.hpp"

#include <map>
#include <mutex>

namespace {

struct MockZone {
    std::mutex mutex;
    std::map<std::string, std::string> meanings;
    std::map<std::string, int> queries;
};
MockZone& mock_zone = *new MockZone;  // queries outlast main()
int mock_names_made = 0;

}  // namespace

extern "C" int getaddrinfo(const char* name, const char* service, const addrinfo* hints, addrinfo** result) {
    int calls = 0;
    const auto meaning = [&](const std::string& asked) {
        const std::scoped_lock lock(mock_zone.mutex);
        if (++calls == 1) ++mock_zone.queries[asked];
        return mock_zone.meanings[asked];
    };
    return zabd::mock_getaddrinfo(meaning, name, service, hints, result);
}

namespace zabd::net {

MockName::MockName(const std::string& meaning) : text("name" + std::to_string(++mock_names_made) + ".test") {
    set(meaning);
}

void MockName::set(const std::string& meaning) const {
    const std::scoped_lock lock(mock_zone.mutex);
    mock_zone.meanings[text] = meaning;
}

void MockName::resolve_then_set(const std::string& meaning) const {
    REQUIRE_FALSE(dns::Lookup(text, waiting::kTimeMax).wait().error);
    set(meaning);
}

int MockName::queries() const {
    const std::scoped_lock lock(mock_zone.mutex);
    return mock_zone.queries[text];
}

}  // namespace zabd::net
