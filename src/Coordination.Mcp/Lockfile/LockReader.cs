using System.Text;
using Coordination.Store;

namespace Coordination.Mcp;

/// <summary>Reads and validates a lock file.</summary>
internal static class LockReader
{
    public const int Version = 1;

    /// <exception cref="InvalidDataException">The file is missing, unreadable or invalid. The message names the file, the line and the cause.</exception>
    public static IReadOnlyList<ServerPin> Read(string path)
    {
        try
        {
            return Servers(LockNode.Parse(Utf8Of(path)));
        }
        catch (InvalidDataException invalid)
        {
            throw new InvalidDataException($"{path}: {invalid.Message}", invalid.InnerException);
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new InvalidDataException($"{path} does not exist. Create it with `coordination mcp pin`.", error);
        }
        catch (FileTooLargeException large)
        {
            throw new InvalidDataException(large.Message, large);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new InvalidDataException($"{path} cannot be read: {error.Message}", error);
        }
    }

    private static byte[] Utf8Of(string path)
    {
        using var reader = TextFile.Open(path, Encoding.UTF8);
        if (!reader.BaseStream.CanSeek)
        {
            throw new InvalidDataException($"a lock file must be a regular file of at most {FileLimits.McpLock} MB.");
        }

        var text = TextFile.Read(reader, path, FileLimits.McpLock);
        // The writer escapes both characters, so they can only come from bytes of another encoding.
        return text.AsSpan().IndexOfAny('\uFFFD', '\0') is >= 0 and var at
            ? throw new InvalidDataException($"line {text.AsSpan(0, at).Count('\n') + 1}: the file is not in UTF-8. Save it as UTF-8.")
            : Encoding.UTF8.GetBytes(text);
    }

    private static List<ServerPin> Servers(LockNode root)
    {
        root.Members();
        var version = root.Required("version");
        if (version.Number(1, int.MaxValue) != Version)
        {
            throw version.Invalid($"is not supported: this release reads version {Version}");
        }

        root.AllowOnly("version", "servers");
        var servers = root.Required("servers");
        return servers.Members().Count > ServerPin.MaxServers
            ? throw servers.Invalid($"has more than {ServerPin.MaxServers} servers")
            :
            [
                .. servers
                    .Members()
                    .OrderBy(server => server.Key, StringComparer.Ordinal)
                    .Select(server => Server(server.Key, server.Value)),
            ];
    }

    private static ServerPin Server(string name, LockNode node)
    {
        if (ServerPin.NameProblem(name) is { } wrongName)
        {
            throw node.Invalid($"is not valid: {wrongName}");
        }

        node.AllowOnly("owner", "note", "backend", "perTenant", "command", "env", "url", "headers", "tools");
        var address = new ServerAddress
        {
            Command = node["command"]?.Strings() ?? [],
            Env = node["env"]?.Strings() ?? [],
            Url = node["url"]?.String(),
            Headers = [.. node["headers"]?.Members().Select(header => KeyValuePair.Create(header.Key, header.Value.String())) ?? []],
        };
        if (address.Problem() is var (member, problem))
        {
            throw node.Invalid(member, problem);
        }

        var tools = node.Required("tools");
        var server = new ServerPin(name, address)
        {
            Owner = node["owner"]?.String(),
            Note = node["note"]?.String(),
            Backend = node["backend"]?.String(),
            PerTenant = node["perTenant"]?.Boolean() ?? false,
            Tools = [.. tools.Members().OrderBy(tool => tool.Key, StringComparer.Ordinal).Select(tool => Tool(name, tool.Key, tool.Value))],
        };
        return server.Owner is { } owner && ServerPin.OwnerProblem(owner) is { } wrongOwner
                ? throw node.Invalid("owner", $"is not valid: {wrongOwner}")
            : server.Backend is { } backend && (string.IsNullOrWhiteSpace(backend) || backend.Length > 100 || backend.Any(char.IsControl))
                ? throw node.Invalid("backend", "must be 1 to 100 printable characters")
            : server.Included.Count() > ServerPin.MaxTools
                ? throw tools.Invalid($"has more than {ServerPin.MaxTools} tools that are not excluded")
            : server;
    }

    private static ToolPin Tool(string server, string name, LockNode node)
    {
        node.AllowOnly(
            "excluded",
            "note",
            "class",
            "scope",
            "oncePerSeconds",
            "keyGoodForSeconds",
            "keyArgument",
            "errorMeansNotDone",
            "tier",
            "costUsd",
            "timeoutSeconds",
            "requires",
            "trusts",
            "hash",
            "definition"
        );
        var written = node.Required("definition");
        written.AllowOnly("name", "description", "inputSchema", "outputSchema", "annotations", "execution");
        var definition = ToolDefinition.From(written.Value);
        if (definition?.Hash != node.Required("hash").String())
        {
            throw written.Invalid(
                "does not match its hash. Definitions must not be edited: restore it, or delete the tool's entry and pin again"
            );
        }

        if (definition.Name != name)
        {
            throw node.Invalid($"has the definition of another tool, '{Text.Bounded(definition.Name, 100)}'");
        }

        var effectClass = node.Required("class").OneOf("pure", "idempotent", "keyed", "irreversible");
        var tool = new ToolPin(definition, Enum.Parse<EffectClass>(effectClass, ignoreCase: true))
        {
            IsExcluded = node["excluded"]?.Boolean() ?? false,
            Note = node["note"]?.String(),
            Scope = node["scope"]?.Strings() ?? [],
            OncePerSeconds = node["oncePerSeconds"]?.Number(0.001m, 3_660 * 86_400),
            KeyArgument = node["keyArgument"]?.String(),
            KeyGoodForSeconds = node["keyGoodForSeconds"]?.Number(0.001m, 3_660 * 86_400),
            ErrorMeansNotDone = node["errorMeansNotDone"]?.Boolean() ?? false,
            Tier = node["tier"]?.OneOf("T1", "T2", "T3"),
            CostUsd = node["costUsd"]?.Number(0.000001m, 10_000),
            TimeoutSeconds = node["timeoutSeconds"]?.Number(0.001m, 86_400),
            Requires = node["requires"] is { } requires ? Guard(requires) : null,
            Trusts = [.. Pointers(node["trusts"])],
        };
        return tool.Conflict(server) is var (member, problem) ? throw node.Invalid(member, problem) : tool;
    }

    private static RequiredFact Guard(LockNode node)
    {
        node.AllowOnly("kind", "equal", "atMost", "perCall", "otherwise");
        var otherwise = node["otherwise"]?.OneOf("ask", "refuse") == "refuse" ? WithoutFact.Refuse : WithoutFact.Ask;
        return RequiredFact.Of(
            node.Required("kind").String(),
            Pointers(node["equal"]),
            Pointers(node["atMost"]),
            otherwise,
            node["perCall"]?.Boolean() ?? false
        );
    }

    private static IEnumerable<(string Name, string Pointer)> Pointers(LockNode? node) =>
        node?.Members().Select(member => (member.Key, member.Value.String())) ?? [];
}
