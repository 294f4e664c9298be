using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json;
using Coordination.Contracts.V1;
using Coordination.EndToEnd.Tests.Ballots;
using Coordination.Sagas.Consensus;
using Coordination.Testing;
using Coordination.Workers;

namespace Coordination.EndToEnd.Tests;

/// <summary>Outside/agent.mjs, the program for Node.js that docs/guides/other-languages.md runs: it has no library.</summary>
[Trait("needs", "servers")]
public sealed class An_agent_outside_dotnet : IDisposable
{
    private static readonly string[] Types = ["adder", "clerk-a", "clerk-b"];
    private readonly Dictionary<string, ECDsa> keys = Types.ToDictionary(type => type, _ => ECDsa.Create(ECCurve.NamedCurves.nistP256));

    public void Dispose()
    {
        foreach (var key in keys.Values)
        {
            key.Dispose();
        }
    }

    [Fact]
    [Trait("req", "CTR-14")]
    public async Task Votes_on_a_step_carries_it_out_and_says_how_it_gets_on()
    {
        var ct = TestContext.Current.CancellationToken;
        var broker = await (await TestServers.Rabbit(ct)).NewVirtualHostAsync(ct);
        var database = await (await TestServers.Postgres(ct)).NewInstallationAsync(ct);
        await using var desk = await BallotProcess.OpenAsync(broker, database, Clerks, runs: true);
        using var agent = Start(broker);
        try
        {
            var runs = desk.Runs;
            await Eventually.Until(
                async () => agent.HasExited || (await runs.GetAgentTypesAsync(ct)).Count == Types.Length,
                BallotProcess.Soon,
                "the agent to be known",
                ct
            );
            agent.HasExited.ShouldBeFalse(agent.HasExited ? await agent.StandardError.ReadToEndAsync(ct) : "");

            var run = await runs.SubmitAsync(
                Plan.Named("sums")
                    .Step(
                        "add",
                        Types[0],
                        new { numbers = new[] { 1, 2, 39 } },
                        decision: new DecisionPlan
                        {
                            Policy = "clerks",
                            Question = "Add them?",
                            Allow = "yes",
                            Others = ["no"],
                        }
                    )
                    .Build(),
                cancellationToken: ct
            );

            var end = await runs.WaitAsync(run, BallotProcess.Soon, ct);
            end.Status.ShouldBe("completed");
            end.Outputs["add"].GetProperty("sum").GetInt32().ShouldBe(42);
            (await desk.CountAsync("coord_v1_steps", $"run_id = '{run}' AND note = 'adds up'")).ShouldBe(1);
            (await desk.CountAsync("coord_v1_decisions", "option = 'yes' AND decided_by = 'votes'")).ShouldBe(1);
            (await desk.CountAsync("dead_letter")).ShouldBe(0);
        }
        finally
        {
            agent.Kill();
        }
    }

    private void Clerks(ConsensusOptions options)
    {
        foreach (var (type, key) in keys)
        {
            options.Voters.Add(new VoterProfile { Name = type, PublicKey = key.ExportSubjectPublicKeyInfoPem() });
        }

        options.Policies.Add(
            new BallotPolicy
            {
                Name = "clerks",
                Voters = [.. Types],
                Signed = true,
            }
        );
    }

    private Process Start(Uri broker) =>
        Process.Start(
            new ProcessStartInfo("node", [Path.Combine(AppContext.BaseDirectory, "Outside", "agent.mjs"), broker.ToString(), .. Types])
            {
                UseShellExecute = false,
                RedirectStandardError = true,
                Environment =
                {
                    ["VOTING_KEYS"] = JsonSerializer.Serialize(
                        keys.ToDictionary(key => key.Key, key => key.Value.ExportPkcs8PrivateKeyPem())
                    ),
                },
            }
        )!;
}
