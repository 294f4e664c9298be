using Coordination.Host.CommandLine;
using Coordination.Host.Settings;
using Coordination.Sagas.Consensus;

namespace Coordination.Host.Development;

/// <summary>The settings of <c>dev</c>. None of them opens it to other machines, or adds a sign-in.</summary>
internal static class DevSettings
{
    /// <exception cref="CommandFailure">A setting is invalid.</exception>
    public static HostSettings Read(Invocation invocation, string? toolsFile, string? consensusFile, int port)
    {
        var settings = invocation.Settings(
            Needs.None,
            ($"{SettingNames.Api}:{nameof(ApiSettings.ToolsFile)}", toolsFile),
            (SettingNames.ConsensusFile, consensusFile)
        );
        var database = settings.Configuration[SettingNames.Database];
        var file = string.IsNullOrWhiteSpace(database)
            ? Path.GetFullPath(Path.Combine(invocation.Terminal.Folder ?? "", DatabaseFile.OfDev))
            : DatabaseFile.PathOf(database);
        var (api, problems) = (ApiSettings.For(settings.Configuration.GetSection(SettingNames.Api)), new List<string>());
        if (file is null)
        {
            problems.Add(
                $"{SettingNames.Database} (--database) names no SQLite file. Remove the setting, or use `coordination gateway` with servers."
            );
        }
        SettingSection.Bind(settings.Configuration.GetSection(SettingNames.Api), api, problems);
        problems.AddRange(FaultsOf(api));
        if (settings.Configuration[SettingNames.ConsensusFile] is { Length: > 0 } consensus)
            problems.AddRange(
                ConsensusFile.Read(consensus, new ConsensusOptions()).Select(fault => $"{SettingNames.ConsensusFile}: {fault}")
            );
        if (problems.Count > 0)
            throw new CommandFailure(ExitCode.Usage, string.Join('\n', problems), [.. problems]);
        return settings with
        {
            DatabaseFile = file,
            Urls = $"http://127.0.0.1:{port}",
            LogFormat = settings.LogFormat ?? "line",
            Monitor = new MonitorSettings { TraceUrl = settings.Monitor.TraceUrl },
            Api = api,
        };
    }

    /// <summary>Reads the tools file, and ignores the settings for authentication.</summary>
    public static IEnumerable<string> FaultsOf(ApiSettings api)
    {
        var local = new Api.CoordinationApiOptions { IsLocal = true };
        api.ApplyTo(local);
        return local.Read().Faults.Select(fault => $"{SettingNames.Api}:{fault}");
    }
}
