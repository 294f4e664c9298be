using System.Collections.Concurrent;
using Coordination.AgentFramework;
using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Durable;

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class The_effects_of_a_durable_agent
{
    private readonly RequestModel model = RequestModel.Obeying();
    private readonly ConcurrentQueue<string> orders = new();
    private bool isBankSilent;

    [Fact]
    public async Task Need_a_declaration_even_without_parameters() =>
        (await Should.ThrowAsync<InvalidOperationException>(StartAsync(new("checkout")))).Message.ShouldContain(
            "'checkout' needs EveryCall = true"
        );

    [Fact]
    public async Task Are_made_for_every_call_if_the_tool_says_so()
    {
        await using var host = await StartAsync(new("checkout") { EveryCall = true });

        await host.SendAsync("checkout add:tea checkout add:tea checkout").TextAsync();

        orders.ShouldBe(["tea", "tea"]);
    }

    [Fact]
    public async Task Leave_their_changes_of_the_state_and_the_session_to_the_turn_after_a_failed_one()
    {
        await using var host = await StartAsync(new("checkout") { Once = true });
        await host.SendAsync("add:tea").TextAsync();

        (await host.SendAsync("checkout add:milk break")).Status.ShouldBe("failed");

        (await host.SendAsync("view add:jam checkout").TextAsync()).ShouldStartWith("[cart= last=tea|");
        (await host.SendAsync("view").TextAsync()).ShouldBe("[cart= last=jam]");
        orders.ShouldBe(["tea", "jam"]);
    }

    [Fact]
    public async Task That_were_refused_leave_nothing_of_a_failed_turn()
    {
        await using var host = await StartAsync(new("checkout") { Once = true });

        (await host.SendAsync("checkout add:milk break")).Status.ShouldBe("failed");

        (await host.SendAsync("view").TextAsync()).ShouldBe("[cart= last=]");
    }

    [Fact]
    public async Task In_doubt_warn_of_the_lost_state_and_end_the_turn_at_the_verdict_compensate()
    {
        await using var host = await StartAsync(new("checkout") { Once = true });
        isBankSilent = true;
        var run = await host.Runs.SubmitAsync(DurableAgent.Contract("desk"), new DurableAgentInput("add:tea checkout view"));
        var question = (await host.Runs.WaitForQuestionAsync(run, Embedded.MaxWait)).ShouldNotBeNull();

        await host.Runs.AnswerAsync(question.RunId, question.StepId, question.QuestionId, new { verdict = "compensate" }, "ada");

        (await host.EndAsync(question.RunId)).Status.ShouldBe("failed");
        model.Requests.Count.ShouldBe(2);
        question.Question.ShouldContain("lacks whatever the function has changed in its context");
    }

    private Task<Embedded> StartAsync(EffectTool checkout) =>
        DurableChat.StartAsync(services =>
            services.AddDurableAgent(
                "desk",
                Build,
                options => (options.Reads, options.Effects, options.Unrecorded) = (["add", "view"], [checkout], ["break"])
            )
        );

    private ChatClientAgent Build(DurableAgentScope scope)
    {
        var cart = scope.State(new List<string>());
        return new(
            scope.Model(model),
            tools:
            [
                AIFunctionFactory.Create((string query) => cart.Add(query), "add"),
                AIFunctionFactory.Create(() => $"cart={string.Join(',', cart)} last={Bag().GetValue<string>("last")}", "view"),
                AIFunctionFactory.Create(Checkout, "checkout"),
                AIFunctionFactory.Create(string () => throw scope.Context.Suspension.Raise(new PermanentFailure("Broken.")), "break"),
            ]
        );

        string Checkout()
        {
            var order = cart.Count > 0 ? string.Join(',', cart) : throw new PermanentFailure("The cart is empty.");
            orders.Enqueue(order);
            Bag().SetValue("last", order);
            cart.Clear();
            return isBankSilent ? throw new TimeoutException() : "ordered";
        }

        static AgentSessionStateBag Bag() => AIAgent.CurrentRunContext!.Session!.StateBag;
    }
}
