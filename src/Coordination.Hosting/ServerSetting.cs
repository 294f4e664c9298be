using Microsoft.Extensions.Configuration;

namespace Coordination.Hosting;

/// <summary>The address of one server, which has three names in the configuration. No message repeats it, because it holds a password.</summary>
/// <param name="configuration">The program's configuration.</param>
/// <param name="server"><c>Database</c> or <c>Broker</c>.</param>
/// <param name="problems">Receives what is wrong.</param>
internal sealed class ServerSetting(IConfiguration configuration, string server, List<string> problems)
{
    public IReadOnlyList<string> Names { get; } =
    [$"ConnectionStrings:coordination-{server.ToLowerInvariant()}", $"ConnectionStrings:Coordination{server}", $"Coordination:{server}"];

    public string Name => Names[0];

    public string? Read()
    {
        var present = Names.Where(name => configuration[name] is not null).ToLookup(name => string.IsNullOrWhiteSpace(configuration[name]));
        var (empty, given) = (present[true], present[false].ToList());
        problems.AddRange(empty.Select(name => $"{name} is empty. Give it the server's address, or remove it."));
        if (given.Find(name => configuration[name] != configuration[given[0]]) is { } other)
        {
            problems.Add($"{given[0]} and {other} have different values. Keep one of them.");
        }

        return given.Count == 0 ? null : configuration[given[0]];
    }

    /// <summary>Names the setting that has this value, or else the option that code has set.</summary>
    public string SourceOf(string? value) => Names.FirstOrDefault(name => configuration[name] == value) ?? $"CoordinationOptions.{server}";

    /// <summary>Returns whether there is an address, and reports a missing one.</summary>
    public bool Require(string? value, string need)
    {
        if (value is null)
        {
            var meant = $"coordination{server.ToLowerInvariant()}";
            problems.Add($"{need} Set {Name} (in the environment also Coordination__{server}).");
            problems.AddRange(
                SettingKeys.Resembling(configuration, name => name == meant || name == $"connectionstrings{meant}", Name, except: Names)
            );
        }

        return value is not null;
    }
}
