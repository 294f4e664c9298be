using System.Data.Common;
using Coordination.Operations;
using Coordination.Testing;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>Leaves a conversation with open turns, two held steps, a split run and an erased run.</summary>
internal sealed class TypedSeeds(WebApplication app, DbConnection database, StoredTypedWork work)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(40);
    private static readonly WaitCase[] Held = [CourierAgent.Answered, CourierAgent.RolledBack];
    private readonly RunClient runs = app.Services.GetRequiredService<RunClient>();

    /// <summary>Starts the steps whose prompt the next deployment changes, and all cases that it does not affect. The model must have a price.</summary>
    public async Task BeforeDeploymentAsync()
    {
        await EraseAsync();
        await ConversationAsync();
        await SplitAsync();
        foreach (var held in Held)
        {
            var run = work.Runs[$"{held}"] = await runs.SubmitAsync(TypedAgents.Courier, held, new() { Requester = "shop" });
            await Eventually.Until(async () => (await database.WaitReasonsAsync())[run].Contains("message"), MaxWait, $"{held} to wait");
        }
    }

    /// <summary>Wakes the steps, whose replay then holds them. Call it shortly before the kill, because their replays become rarer with time.</summary>
    public async Task AfterDeploymentAsync()
    {
        foreach (var held in Held)
            await runs.SendAsync(work.Runs[$"{held}"], "depart", "now");
        foreach (var held in Held)
            await QuestionAsync($"{held}", "nondeterminism:");
    }

    private async Task EraseAsync()
    {
        var run = await StoredTypedWork.SubmitErasedAsync(runs, StoredTypedWork.ErasedInput, default);
        work.Runs[StoredTypedWork.Erased] = run;
        await runs.WaitAsync(run, MaxWait);
        var erasure = app.Services.GetRequiredService<ErasureClient>();
        await Eventually.Until(
            async () =>
                (await erasure.EraseLabelAsync("customer", StoredTypedWork.ErasedInput.Text, new() { By = "ann" })).IsComplete
                && (await runs.GetAsync(run))!.ErasedAt is not null,
            MaxWait,
            "the run to be erased"
        );
    }

    private async Task ConversationAsync()
    {
        var chat = runs.Conversation(TypedAgents.Chat, ChatAgent.Key);
        var options = new SubmitOptions { Requester = "shop", Labels = [new("customer", "17")] };
        using var deadline = new CancellationTokenSource(MaxWait);
        foreach (var (index, message) in StoredTypedWork.Messages.Index())
        {
            var run = work.Runs[$"{ChatAgent.CaseOf(index + 1)}"] = await chat.SendAsync(new(message), message, options);
            await Eventually.Until(async () => await runs.GetAsync(run) is not null, MaxWait, $"the host to accept '{message}'");
            work.Cursor ??= (await chat.WatchAsync(after: null, deadline.Token).FirstAsync(item => item.Name == "end")).Cursor;
        }
        await QuestionAsync($"{ChatAgent.CaseOf(2)}", "address");
    }

    private async Task SplitAsync()
    {
        var plan = Plan.Named(StoredTypedWork.Split);
        var step = plan.AddStep(
            StoredTypedWork.Stages[0],
            TypedAgents.Packer,
            new Parcel(StoredTypedWork.Stages[0], StoredTypedWork.Contents)
        );
        foreach (var stage in StoredTypedWork.Stages.Skip(1))
        {
            var previous = step;
            step = plan.AddStep(stage, TypedAgents.Packer, () => new Parcel(stage, previous.Output.Text));
        }
        work.Runs[StoredTypedWork.Split] = await runs.SubmitAsync(plan, new SubmitOptions { Requester = "shop" });
        await QuestionAsync(StoredTypedWork.Split, PackerAgent.Address);
        var table = database is Npgsql.NpgsqlConnection ? "coordination.run_step" : "run_step";
        if (!(await database.QueryAsync($"SELECT step_id FROM {table}", row => row.GetString(0))).Contains("ship"))
            throw new InvalidOperationException("The run is not split.");
    }

    private Task QuestionAsync(string name, string prefix) =>
        Eventually.Until(
            async () =>
            {
                var id = work.Questions[name] = (await runs.GetQuestionsAsync(work.Runs[name])).Single().QuestionId;
                return id.StartsWith(prefix, StringComparison.Ordinal);
            },
            MaxWait,
            $"{name} to ask '{prefix}'"
        );
}
