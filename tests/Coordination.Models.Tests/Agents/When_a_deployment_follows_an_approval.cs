using System.Collections.Concurrent;
using Coordination.Testing.Providers;
using Coordination.Workers;
using Coordination.Workers.Tests;
using Microsoft.Agents.AI;
using Microsoft.Agents.AI.Workflows;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Coordination.Models.Tests.Agents;

/// <summary>These steps have the defaults 0.6, under which every edit of the instructions asks the model again.</summary>
[Trait("tier", "wide")]
public sealed class When_a_deployment_follows_an_approval : IAsyncDisposable
{
    private const string Photo = "Ask for a photo.";

    private readonly Shop shop = new();
    private readonly ConcurrentQueue<string> log = new();
    private readonly ScriptedProvider provider = ScriptedProvider.Start(request =>
        request.System == Photo ? Reply.Text("Please send a photo.")
        : request.System == "Fail." ? Reply.Error(ProviderError.ContextTooLong)
        : request.ToolCalls.Count > 0 ? Reply.Text("Done.")
        : Reply.ToolCall("refund", request.System == "Pay less." ? """{"cents":700}""" : """{"cents":900}""")
    );
    private string prompt = "Pay.";

    public ValueTask DisposeAsync() => provider.DisposeAsync();

    [Theory]
    [InlineData("loop", false), InlineData("loop", true), InlineData("hosted", false), InlineData("workflow", false)]
    [InlineData("inside", false), InlineData("async", false), InlineData("blocking", false)]
    public async Task An_approval_that_the_step_no_longer_asks_for_is_reported(string how, bool isStrict)
    {
        await using var host = await StartAsync(how, isStrict, defaults: "0.5");

        var end = await DeployAsync(host, how, Photo, true);

        end.Status.ShouldBe("completed");
        end.Missing.ShouldHaveSingleItem()
            .ShouldMatch(how is "loop" or "hosted" or "workflow" ? "unused approval.*refund" : "unused.*'approve'");
        (await host.JournalAsync(end.RunId, "tool")).ShouldContain("warning");
        log.Where(line => line.Contains("unused")).ShouldHaveSingleItem().ShouldNotContain("900");
        shop.Refunds.ShouldBeEmpty();
    }

    [Theory, InlineData("loop"), InlineData("hosted")]
    public async Task So_is_one_whose_call_now_has_other_arguments(string how)
    {
        await using var host = await StartAsync(how);

        var end = await DeployAsync(host, how, "Pay less.", true, true);

        end.Missing.ShouldHaveSingleItem().ShouldContain("unused approval");
        shop.Refunds.ShouldBe([700]);
    }

    [Theory, InlineData("loop"), InlineData("hosted")]
    public async Task Strict_checks_let_a_step_complete_whose_new_call_was_approved(string how)
    {
        await using var host = await StartAsync(how, more: services => services.AddStrictChecks());

        var end = await DeployAsync(host, how, "Pay less.", true, true);

        (end.Status, end.IsDegraded).ShouldBe(("completed", true));
        shop.Refunds.ShouldBe([700]);
    }

    [Fact]
    public async Task Strict_checks_fail_the_step()
    {
        await using var host = await StartAsync("loop", more: services => services.AddStrictChecks());

        var end = await DeployAsync(host, "loop", Photo, true);

        (end.Status, end.Reason).ShouldBe(("failed", "CONTRACT_INVALID"));
        end.Detail!.ShouldMatch("unused approval.*refund");
    }

    [Theory, InlineData("loop"), InlineData("async")]
    public async Task A_step_that_fails_before_it_acts_keeps_its_failure_and_warns(string how)
    {
        await using var host = await StartAsync(how, more: services => services.AddStrictChecks());

        var end = await DeployAsync(host, how, "Fail.", true);

        end.Reason.ShouldBe("NON_RETRYABLE");
        (await host.JournalAsync(end.RunId, "detail")).ShouldContain(detail => detail.Contains("unused"));
    }

    [Theory]
    [InlineData("loop", false, 1), InlineData("loop", true, 2), InlineData("hosted", false, 1), InlineData("inside", false, 1)]
    [InlineData("async", false, 2), InlineData("blocking", false, 1)]
    public async Task One_that_is_used_or_asked_again_is_not_reported(string how, bool isStrict, int questions)
    {
        await using var host = await StartAsync(how, isStrict, defaults: isStrict ? "0.6" : "0.5");

        var end = await DeployAsync(host, how, "Pay kindly.", [.. Enumerable.Repeat(true, questions)]);

        (end.Status, end.IsDegraded).ShouldBe(("completed", false));
        shop.Refunds.ShouldBe([900]);
    }

    [Fact]
    public async Task Nor_is_a_rejection()
    {
        await using var host = await StartAsync("loop");

        var end = await DeployAsync(host, "loop", Photo, false);

        (end.Status, end.IsDegraded).ShouldBe(("completed", false));
    }

    [Theory, InlineData("loop"), InlineData("inside"), InlineData("async")]
    public async Task Nor_is_one_that_was_used_before_the_deployment(string how)
    {
        await using var host = await StartAsync(how);
        var run = await host.SubmitAsync(async context =>
            await WorkAsync(context, how) + (prompt == Photo || await context.AskPersonAsync<bool>("close", new("Close?")))
        );
        await host.AnswerAsync(run, true);
        await host.QuestionAsync(run);
        prompt = Photo;

        await host.AnswerAsync(run, false);

        await host.OutputAsync(run);
        (await host.EndAsync(run)).Missing.ShouldBeEmpty();
        shop.Refunds.ShouldBe([900]);
    }

    [Fact]
    public async Task Nor_is_one_that_the_agent_reads_from_its_answers()
    {
        await using var host = await StartAsync("async");
        var run = await host.SubmitAsync(async context =>
            (context.Answers.TryGetValue("approve", out var answer) ? answer.GetBoolean() : context.AskPerson<bool>("approve", "Pay?"))
                ? await shop.PayAsync(context, 900)
                : ""
        );

        await host.AnswerAsync(run, true);

        (await host.OutputAsync(run)).ShouldBe("paid 900");
        (await host.EndAsync(run)).Missing.ShouldBeEmpty();
    }

    private async Task<RunInfo> DeployAsync(Embedded host, string how, string newPrompt, params bool[] answers)
    {
        var run = await (
            how is "hosted" or "workflow"
                ? host.Runs.SubmitAsync(Plan.Named("support").Step("step", "support", new { prompt = "Refund." }))
                : host.SubmitAsync(context => WorkAsync(context, how))
        );
        await host.QuestionAsync(run);
        prompt = newPrompt;
        foreach (var answer in answers)
        {
            await host.AnswerAsync(run, answer);
        }

        return await host.EndAsync(run);
    }

    private async Task<string> WorkAsync(AgentContext context, string how)
    {
        if (how is "async" or "blocking")
        {
            var text = prompt == "Fail." ? "Pay." : prompt;
            var isApproved =
                prompt != Photo
                && (how == "async" ? await context.AskPersonAsync<bool>("approve", new(text)) : context.AskPerson<bool>("approve", text));
            return prompt == "Fail." ? throw new PermanentFailure("No account.")
                : isApproved ? await shop.PayAsync(context, 900)
                : "";
        }

        var refund =
            how == "loop"
                ? new ApprovalRequiredAIFunction(shop.RefundTool(context))
                : Shop.Tool(
                    context,
                    "refund",
                    EffectClass.Idempotent,
                    async (int cents) => await context.AskPersonAsync<bool>("approve", new($"Pay {cents}?")) ? shop.Pay(cents) : "no"
                );
        var loop = context.ToolLoop(provider.Client(WireFormat.OpenAIChat));
        return (await loop.GetResponseAsync("Refund.", new ChatOptions { Instructions = prompt, Tools = [refund] })).Text;
    }

    private Task<Embedded> StartAsync(
        string how,
        bool isStrict = false,
        Action<IServiceCollection>? more = null,
        string defaults = "0.6"
    ) =>
        Embedded.StartAsync(
            services =>
            {
                services.AddSingleton<ILoggerProvider>(_ => new LogCollector(log));
                services.AddSingleton<Func<AgentContext, AIAgent>>(context => Create(context, how));
                services.AddAIAgent<When_a_person_is_asked.Factory>("support");
                more?.Invoke(services);
            },
            agent => agent.StrictReplay = isStrict,
            defaults: defaults
        );

    private AIAgent Create(AgentContext context, string how)
    {
        var (model, refund) = (provider.Client(WireFormat.OpenAIChat), new ApprovalRequiredAIFunction(shop.RefundTool(context)));
        return how == "hosted"
            ? new ChatClientAgent(context.Model(model), prompt, tools: [refund])
            : AgentWorkflowBuilder
                .BuildSequential(new ChatClientAgent(context.ToolLoop(model), prompt, "payer", tools: [refund]))
                .AsAIAgent();
    }
}
