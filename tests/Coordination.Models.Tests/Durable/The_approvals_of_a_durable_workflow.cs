using Coordination.Workers;
using Microsoft.Agents.AI;
using Microsoft.Agents.AI.Workflows;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Models.Tests.Durable;

[Trait("tier", "ci"), Trait("tier", "wide")]
public sealed class The_approvals_of_a_durable_workflow
{
    private readonly RequestModel model = Refunding();
    private readonly List<OpenQuestion> asked = [];
    private string wording = "";

    [Fact]
    public async Task Leave_their_calls_in_the_history_of_later_turns()
    {
        await using var host = await StartAsync(includesOutputs: false);
        await host.SendAsync("Refund it.", Approve).TextAsync();

        await host.SendAsync("Thanks.", Approve).TextAsync();

        var calls = model.Requests.Last().Messages.SelectMany(message => message.Contents).OfType<FunctionCallContent>();
        calls.Select(call => call.Name).ShouldContain("refund");
    }

    [Fact]
    public async Task Are_asked_once_and_with_a_subject_although_the_response_repeats_the_conversation()
    {
        await using var host = await StartAsync(includesOutputs: true);

        await host.SendAsync("Refund it.", Approve).TextAsync();
        await host.SendAsync("Thanks.", Approve).TextAsync();

        asked.ShouldHaveSingleItem().Subject.ShouldNotBeNull().GetRawText().ShouldContain("refund");
    }

    [Fact]
    public async Task Stand_behind_a_handoff_although_a_deployment_rewords_the_instructions()
    {
        await using var host = await StartAsync(includesOutputs: false);

        var turn = await host.SendAsync("Refund it.", question => Approve(question, thenWording: " be brief."));

        (turn.Status, asked.Count).ShouldBe(("completed", 1), turn.Detail);
    }

    [Fact]
    public async Task Say_that_an_earlier_call_was_not_made_if_a_deployment_has_them_asked_anew()
    {
        await using var host = await StartAsync(includesOutputs: false);

        await host.SendAsync("Refund it.", question => Approve(question, thenWording: " Pay at most 50."));

        asked[1].Question.ShouldEndWith("has not made that call.");
    }

    private static RequestModel Refunding() =>
        new(request =>
            (request.Options!.Instructions![0], request.Results.Contains("paid")) switch
            {
                ('d', false) => [RequestModel.Call("to billing", "handoff_to_1")],
                ('b', false) => [RequestModel.Call("pay", "refund", new { order = 7 })],
                ('b', true) => [RequestModel.Call("back", "handoff_to_1")],
                _ => [new TextContent("Done.")],
            }
        );

    private object Approve(OpenQuestion question, string thenWording)
    {
        wording = thenWording;
        return Approve(question);
    }

    private object Approve(OpenQuestion question)
    {
        asked.Add(question);
        return true;
    }

    private Task<Embedded> StartAsync(bool includesOutputs) =>
        DurableChat.StartAsync(services =>
            services.AddDurableAgent(
                "desk",
                model,
                client =>
                {
                    var refund = new ApprovalRequiredAIFunction(AIFunctionFactory.Create((int order) => "paid", "refund"));
                    ChatClientAgent desk = new(client, $"desk.{wording}", "desk"),
                        billing = new(client, $"billing.{wording}", "billing", tools: [refund]);
                    return AgentWorkflowBuilder
                        .CreateHandoffBuilderWith(desk)
                        .WithHandoff(desk, billing)
                        .WithHandoff(billing, desk)
                        .EnableReturnToPrevious()
                        .Build()
                        .AsAIAgent(includeWorkflowOutputsInResponse: includesOutputs);
                },
                options => options.Effects = [new("refund")]
            )
        );
}
