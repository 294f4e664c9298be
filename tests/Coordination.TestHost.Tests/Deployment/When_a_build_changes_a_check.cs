using System.ComponentModel.DataAnnotations;
using System.Text.Json.Nodes;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.TestHost.Tests.Deployment;

/// <summary>The step waits after its model has claimed 900 cents, was told that only 500 were paid, and has claimed 500.</summary>
[Trait("req", "UPS-02")]
public sealed class When_a_build_changes_a_check : IDisposable
{
    private static readonly AsyncLocal<int?> Annotated = new();

    private readonly DirectoryInfo root = Directory.CreateTempSubdirectory("check-");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Folder => Path.Combine(root.FullName, "in-flight");

    public void Dispose() => root.Delete(recursive: true);

    public static Task<Claim> ReadClaimAsync(string letter, int paid, IChatClient model, AgentContext context) =>
        context.Ask<Claim>(model, [new(ChatRole.User, letter)], claim => claim.Cents > paid ? "It is more than was paid." : null);

    [Fact]
    public async Task An_offline_replay_and_the_deployment_check_follow_the_recorded_verdicts()
    {
        var file = await ExportAsync();

        foreach (var paid in (int[])[500, 1_000, 100])
            (await CheckAsync(paid)).ShouldBe(StepOutcome.Resumes, $"{paid}");
        Annotated.Value = 100;
        var reader = new Reader(new Paid(100));
        await Record.ExceptionAsync(() => TestAgentContext.FromExport(file, "step").ReplayAsync(reader, Token));
        reader.Claimed.ShouldBe(500);
    }

    [Fact]
    public async Task A_step_without_verdicts_replays_with_the_check_that_it_had()
    {
        var file = await ExportAsync();

        (await RemoveVerdictsAsync(file)).ShouldBe(2);

        (await CheckAsync(paid: 500)).ShouldBe(StepOutcome.Resumes);
        (await CheckAsync(paid: 1_000)).ShouldNotBe(StepOutcome.Resumes);
    }

    /// <summary>Leaves the history as a build without verdicts has written it, and returns their number.</summary>
    private static async Task<int> RemoveVerdictsAsync(string file)
    {
        var (export, count) = (JsonNode.Parse(await File.ReadAllTextAsync(file, Token))!.AsObject(), 0);
        export.Remove("checksum");
        foreach (var line in export["run"]!["steps"]![0]!["journal"]!.AsArray())
        {
            if ($"{line!["result"]}" is ['[', ..] history && JsonNode.Parse(history) is JsonArray entries)
            {
                count += entries.RemoveAll(entry => $"{entry!["type"]}" == "verdict");
                entries.ToList().ForEach(entry => entry!.AsObject().Remove("isChecked"));
                line["result"] = entries.ToJsonString();
            }
        }

        await File.WriteAllTextAsync(file, export.ToJsonString(), Token);
        return count;
    }

    private static void AddReader(IServiceCollection services, int paid) =>
        services.AddCoordinationDefaults("0.7").AddSingleton(new Paid(paid)).AddAgent<Reader>("reader", agent => agent.StrictReplay = true);

    private async Task<string> ExportAsync()
    {
        await using var engine = await Engine.StartAsync(root.FullName, services => AddReader(services, paid: 500));
        var run = await engine.SubmitAsync("reader", new RefundInput(1));
        await Engine.UntilAsync(async () => await engine.QuestionAsync(run) == "close", "the run to wait");
        await engine.ExportAsync(Folder);
        return Path.Combine(Folder, $"replay-{run}.json");
    }

    private async Task<StepOutcome> CheckAsync(int paid) =>
        (await DeploymentCheck.RunAsync(Folder, services => AddReader(services, paid), Token)).Steps.ShouldHaveSingleItem().Outcome;

    public sealed record Claim(int Cents) : IValidatableObject
    {
        public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) =>
            Cents > Annotated.Value ? [new("It is too much.")] : [];
    }

    private sealed record Paid(int Cents);

    private sealed class Reader(Paid paid) : IAgent<RefundInput, int>
    {
        public int Claimed { get; private set; }

        public async Task<int> ExecuteAsync(RefundInput input, AgentContext context, CancellationToken cancellationToken)
        {
            using var model = new Claimant();
            var claim = await ReadClaimAsync("Pay me.", paid.Cents, model, context);
            await context.Effect("refund", EffectClass.Keyed, claim, (_, _) => Task.CompletedTask);
            Claimed = claim.Cents;
            await context.AskPersonAsync<bool>("close", new("Close the ticket?"), cancellationToken);
            return claim.Cents;
        }
    }

    private sealed class Claimant() : DelegatingChatClient(new Build(Change.None))
    {
        public override Task<ChatResponse> GetResponseAsync(
            IEnumerable<ChatMessage> messages,
            ChatOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            Task.FromResult(
                new ChatResponse(new ChatMessage(ChatRole.Assistant, messages.Count() == 1 ? """{"cents":900}""" : """{"cents":500}"""))
            );
    }
}
