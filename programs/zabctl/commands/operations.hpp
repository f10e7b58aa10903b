// The writes that are both commands and operations of `multi`, with the arguments of each.
#pragma once

#include "client/multi.hpp"
#include "client/types.hpp"
#include "programs/zabctl/context.hpp"

#include <CLI/CLI.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::zabctl {

/// Data given as an argument or read from a file ("-": standard input).
struct DataArgument {
    std::optional<std::string> data;
    std::optional<std::string> file;

    void declare(CLI::App& app);
    [[nodiscard]] bool missing() const { return !data && !file; }
    /// Throws Failure if the file cannot be read.
    [[nodiscard]] std::string read() const;
};

struct CreateOperation {
    std::string path;
    DataArgument data;
    std::optional<std::string> acl_words;
    bool sequential = false;
    bool ephemeral = false;
    bool container = false;
    std::int64_t ttl_ms = 0;

    void declare(CLI::App& app);
    /// The options point to `acl`, which must outlive them. Throws Failure (kUsage) if the ACL is malformed, or
    /// stands in the place of the data.
    [[nodiscard]] client::CreateOptions options(client::AclList& acl, const Output& output) const;
    void add_to(client::Multi& multi, const Context& context) const;
    [[nodiscard]] Failure explain(const boost::system::error_code& error) const;
    [[nodiscard]] std::string result_text(const std::string& created) const { return "Created " + created; }
};

struct SetOperation {
    std::string path;
    DataArgument data;
    std::int32_t version = client::kAnyVersion;

    void declare(CLI::App& app);
    void add_to(client::Multi& multi, const Context& context) const;
    /// Throws Failure (kUsage) if the data are missing, or their file is empty, so that only '' empties a node.
    [[nodiscard]] std::string read_data(const Context& context) const;
    [[nodiscard]] Failure explain(const boost::system::error_code& error) const { return failure_of(error, path); }
    [[nodiscard]] std::string result_text(const std::string&) const { return "Set " + path; }
};

struct DeleteOperation {
    std::string path;
    std::int32_t version = client::kAnyVersion;

    void declare(CLI::App& app);
    void add_to(client::Multi& multi, const Context& context) const;
    [[nodiscard]] Failure explain(const boost::system::error_code& error) const;
    [[nodiscard]] std::string result_text(const std::string&) const { return "Deleted " + path; }
};

struct CheckOperation {
    std::string path;
    std::int32_t version = client::kAnyVersion;

    void declare(CLI::App& app);
    void add_to(client::Multi& multi, const Context& context) const;
    [[nodiscard]] Failure explain(const boost::system::error_code& error) const { return failure_of(error, path); }
    [[nodiscard]] std::string result_text(const std::string&) const { return "Checked " + path; }
};

}  // namespace zabd::zabctl
