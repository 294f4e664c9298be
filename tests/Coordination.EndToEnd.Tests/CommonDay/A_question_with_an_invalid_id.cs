using Coordination.Contracts;
using Coordination.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.EndToEnd.Tests.CommonDay;

[Trait("needs", "servers")]
public sealed class A_question_with_an_invalid_id
{
    [Fact]
    public async Task Fails_its_step_with_the_cause()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var fleet = await Fleet.StartAsync(ct);
        await fleet.WorkAsync(services => services.AddAgent<Asker>("asker"), "asker");

        var run = await fleet.SubmitAsync(Plan.Named("ask").Step("ask", "asker", new { }).Build());

        (await fleet.Runs.WaitAsync(run, Fleet.Soon, ct)).Reason.ShouldBe(ReasonCode.ContractInvalid);
        (await fleet.CountAsync("coord_v1_steps", "detail LIKE '%questionId%ASCII%'")).ShouldBe(1);
    }

    private sealed class Asker : IAgent<object, bool>
    {
        public Task<bool> ExecuteAsync(object input, AgentContext context, CancellationToken cancellationToken) =>
            Task.FromResult(context.AskPerson<bool>("prüfen", "Pay?"));
    }
}
