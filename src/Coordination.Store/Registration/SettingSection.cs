using Microsoft.Extensions.Configuration;

namespace Coordination.Store;

/// <summary>What the tool and <c>builder.AddCoordination()</c> share in reading the configuration.</summary>
internal static class SettingSection
{
    /// <summary>The keys under <c>Coordination</c> that the tool ignores. It may run with an application's environment or appsettings.json.</summary>
    public static IReadOnlyList<string> OnlyOfApplications { get; } =
    ["Role", "File", "Isolate", "StrictChecks", "StrictReplay", "HealthChecks", "Migrate"];

    /// <summary>Binds a section, and reports its unknown keys and unreadable values. Ranges are checked where the values are used.</summary>
    public static void Bind(IConfigurationSection section, object options, List<string> problems)
    {
        var known = options.GetType().GetProperties().ToDictionary(property => property.Name, StringComparer.OrdinalIgnoreCase);
        var readable = true;
        foreach (var child in section.GetChildren())
        {
            if (!known.TryGetValue(child.Key, out var property))
            {
                problems.Add($"{child.Path} is not a known setting. Valid settings: {string.Join(", ", known.Keys)}.");
            }
            else if (SettingKind.Fault(property.PropertyType, child.Value) is { } fault)
            {
                readable = false;
                problems.Add($"{child.Path} is \"{child.Value}\": it {fault}.");
            }
        }

        if (!readable)
        {
            return;
        }

        try
        {
            section.Bind(options);
        }
        catch (InvalidOperationException exception)
        {
            // The binder names the setting and the type it wanted.
            problems.Add(exception.Message);
        }
    }
}
