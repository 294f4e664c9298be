using Coordination.Models.Tests.Turns;
using Coordination.Workers;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.LongChats;

public sealed class A_value_beyond_a_limit
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Is_fetched_in_a_read_and_stays_out_of_the_history()
    {
        using var model = new CountingModel();
        var context = new TestAgentContext().InConversation();

        await new PhotoChat(model, new()).ExecuteAsync(new("What is this?", "p1"), context, Token);

        model.Prompts.ShouldHaveSingleItem()[^1].Contents.OfType<DataContent>().ShouldHaveSingleItem().Data.Length.ShouldBe(5_000_000);
        context.NextTurn().Conversation.StoredBytes.ShouldBeLessThan(1_000);
    }

    [Fact]
    public async Task In_a_model_s_answer_is_refused_with_a_remedy_for_models()
    {
        using var model = new CountingModel(script: _ => [new DataContent(new byte[7_000_000], "image/png")]);

        var refusal = await Should.ThrowAsync<PermanentFailure>(() => new TestAgentContext().Ask(model, Shop.Prompt));

        refusal.Message.ShouldContain("ask for fewer or smaller files");
    }

    [Fact]
    public async Task In_a_call_that_needs_approval_is_refused_with_a_remedy_for_tools()
    {
        var arguments = new Dictionary<string, object?> { ["text"] = new string('x', 40_000) };
        using var model = new CountingModel(script: _ => [new FunctionCallContent("1", "patch", arguments)]);
        var context = new TestAgentContext();
        var patch = new ApprovalRequiredAIFunction(Shop.Tool(context, "patch", EffectClass.Keyed, (string text) => text.Length, "text"));

        var refusal = await Should.ThrowAsync<PermanentFailure>(() =>
            context.ToolLoop(model).GetResponseAsync(Shop.Prompt, new() { Tools = [patch] }, Token)
        );

        refusal.Message.ShouldContain("A call of patch needs approval");
        refusal.Message.ShouldContain("split large work into several calls");
    }

    [Theory, InlineData('x', 170_000), InlineData('<', 25_000)]
    public async Task Reaches_the_compensation_of_a_step_whose_input_and_output_fit_only_alone(char letter, int length)
    {
        var undone = new TaskCompletionSource<(int, int)>();
        await using var host = await Embedded.StartAsync(services => services.AddSingleton(undone).AddAgent<Echo>("echo"));
        var plan = Plan.Named("large")
            .Step("echo", "echo", new Done(new string(letter, length)), compensateWith: "echo")
            .Step("fail", "agent", host.Define(_ => throw new PermanentFailure("No.")), after: ["echo"]);

        var run = await host.EndAsync(await host.Runs.SubmitAsync(plan, cancellationToken: Token));

        undone.Task.IsCompleted.ShouldBeTrue($"{run.Status}: {run.Detail}");
        (await undone.Task).ShouldBe((length, length));
    }

    private sealed class Echo(TaskCompletionSource<(int, int)> undone) : ICompensatingAgent<Done, Done>
    {
        public Task<Done> ExecuteAsync(Done input, AgentContext context, CancellationToken cancellationToken) => Task.FromResult(input);

        public Task CompensateAsync(Done input, Done output, AgentContext context, CancellationToken cancellationToken)
        {
            undone.TrySetResult((input.Text.Length, output.Text.Length));
            return Task.CompletedTask;
        }
    }

    private sealed record PhotoLine(string Text, string PhotoId);

    private sealed class Uploads
    {
        private readonly byte[] photo = new byte[5_000_000];

        public Task<byte[]> GetAsync(string? owner, string id, CancellationToken _) =>
            Task.FromResult((owner, id) is (null, "p1") ? photo : []);
    }

    private sealed class PhotoChat(IChatClient model, Uploads uploads) : IAgent<PhotoLine, Done>
    {
        public async Task<Done> ExecuteAsync(PhotoLine line, AgentContext context, CancellationToken cancellationToken)
        {
            var photo = await context.Read("photo", line.PhotoId, token => uploads.GetAsync(context.Caller?.Subject, line.PhotoId, token));
            var history = context.Conversation.History;
            history.Add(new(ChatRole.User, line.Text));
            var answer = await context.Ask(model, [.. history, new(ChatRole.User, [new DataContent(photo, "image/jpeg")])]);
            history.AddMessages(answer);
            return new(answer.Text);
        }
    }
}
