using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using static Coordination.Api.Tests.A2ACaller;

namespace Coordination.Api.Tests;

public sealed class An_A2A_task_with_two_questions(An_A2A_task_with_two_questions.Bank bank)
    : IClassFixture<An_A2A_task_with_two_questions.Bank>
{
    [Fact]
    public async Task Ignores_a_repeated_answer_and_replaces_its_provisional_text()
    {
        using var caller = new A2ACaller(bank, "teller", "ann");
        var (first, text) = await caller.StreamAsync(Say("pay"));
        var yes = Answer(first, true);
        var second = await caller.SendAsync(yes);
        QuestionOf(second).GetProperty("name").GetString().ShouldBe("confirm-2");

        QuestionOf(await caller.SendAsync(yes)).GetProperty("name").GetString().ShouldBe("confirm-2");

        text.ShouldBe("Checking");
        (await caller.StreamAsync(Answer(second, false), text)).Text.ShouldBe("True, False");
    }

    public sealed class Bank : ApiApplication
    {
        private static readonly AgentContract<Shop.Line, Shop.Reply> Contract = new("teller");

        protected override void Configure(WebApplicationBuilder builder)
        {
            AddTokens(builder);
            builder.Services.AddAgent<Teller>(Contract);
            builder.AddCoordinationApi(api =>
                api.Serve(
                    Contract,
                    agent =>
                    {
                        agent.Chat = ("/prompt", "/text");
                        agent.CallerAnswers.Add("confirm");
                    }
                )
            );
        }
    }

    private sealed class Teller : IAgent<Shop.Line, Shop.Reply>
    {
        public Task<Shop.Reply> ExecuteAsync(Shop.Line input, AgentContext context, CancellationToken cancellationToken)
        {
            context.Publish("Checking");
            var (first, second) = (context.AskPerson<bool>("confirm-1", "Pay?"), context.AskPerson<bool>("confirm-2", "Pay again?"));
            return Task.FromResult(new Shop.Reply($"{first}, {second}"));
        }
    }
}
