using System.Text.Json.Nodes;
using Coordination.Gateway;
using Coordination.TestHost;

namespace Coordination.Host.Replays;

/// <summary>Gives a program's agents the services of a gateway that only replays: it has no database and no model backend.</summary>
internal static class OfflineProgram
{
    /// <param name="program">The connected program.</param>
    /// <param name="setting">The defaults that the gateway's settings name, if any.</param>
    /// <param name="showsLogs">Whether the agents' logs are printed, which a worker omits in a replay.</param>
    /// <exception cref="GatewayException">The program's <c>hello</c> is invalid.</exception>
    public static ServiceProvider ServicesOf(ProgramConnection program, ReleaseDefaults? setting, bool showsLogs) =>
        NoDatabase
            .Services()
            .UseDefaultsOf(program, setting)
            .AddSingleton(new ModelBackends(new Dictionary<string, string>()) { IsOffline = true })
            .AddSingleton<IRequestHandler>(new OfflineStart(showsLogs))
            .AddStrictChecks()
            .AddRemoteAgents(program)
            .BuildServiceProvider();

    private sealed class OfflineStart(bool showsLogs) : IRequestHandler
    {
        public bool TryMake(RemoteRequest request) => false;

        public void Describe(RemoteExecution execution, JsonObject start)
        {
            start["isOffline"] = true;
            start["behaviors"]!.AsArray().RemoveAll(behavior => showsLogs && $"{behavior}" == "omitsReplayedLogs");
        }
    }
}
