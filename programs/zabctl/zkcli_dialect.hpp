// Under the name zkCli.sh, ZooKeeper's commands have ZooKeeper's messages, streams and exit codes, because scripts
// search for them. zabctl's other commands, and all with --json, stay as they are.
//
// Source    The output of zkCli.sh 3.9. tests/e2e/test_zkcli_compared.py compares the two.
#pragma once

#include "client/types.hpp"
#include "programs/zabctl/command_failure.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

/// One of ZooKeeper's commands, as it was typed.
class ZkCliCall {
public:
    /// `words` begin with the command. nullopt: zkCli.sh has no such command.
    [[nodiscard]] static std::optional<ZkCliCall> of(std::vector<std::string> words);

    /// Throws Failure (kUsage) if an argument is missing that zabctl would let pass.
    void require_arguments() const;
    /// The notice for an old form such as `get /a watch`; empty for others.
    [[nodiscard]] std::string deprecation() const;
    [[nodiscard]] Failure::ZkCli translate(const Failure& failure) const;

private:
    struct Syntax;
    ZkCliCall(const Syntax& syntax, std::vector<std::string> words) : syntax_(&syntax), words_(std::move(words)) {}
    friend Failure::ZkCli zkcli_unknown_command(const std::string& name);
    static const std::vector<Syntax>& commands();

    [[nodiscard]] std::string usage_error() const;

    const Syntax* syntax_;
    std::vector<std::string> words_;
};

[[nodiscard]] Failure::ZkCli zkcli_unknown_command(const std::string& name);
[[nodiscard]] std::string zkcli_text_of(const client::Event& event);

}  // namespace zabd::zabctl
