// A host name that this process has not used before, and whose meaning a test sets (tests/mock_resolver.hpp).
#pragma once

#include <string>

namespace zabd::net {

class MockName {
public:
    explicit MockName(const std::string& meaning);
    MockName(const MockName&) = delete;
    MockName& operator=(const MockName&) = delete;
    ~MockName() { set(""); }

    void set(const std::string& meaning) const;
    /// Makes the present meaning the last good answer, and then sets another. Only for the first lookup.
    void resolve_then_set(const std::string& meaning) const;
    [[nodiscard]] int queries() const;

    const std::string text;
};

}  // namespace zabd::net
