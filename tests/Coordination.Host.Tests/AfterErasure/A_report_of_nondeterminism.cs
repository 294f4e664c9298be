using Coordination.Workers;

namespace Coordination.Host.Tests.AfterErasure;

public sealed class A_report_of_nondeterminism
{
    [Fact]
    public void Shows_arguments_in_its_question_but_not_in_its_logged_summary()
    {
        var pay = new Request(RequestKind.Effect, "pay@1", "hash") { Arguments = "\"Ida\""u8.ToArray() };
        Nondeterminism[] reports =
        [
            Nondeterminism.Of(pay, actual: null, "returns", [pay]),
            Nondeterminism.AfterCheckpoint("turn", pay),
            Nondeterminism.UndeclaredFallback(pay, pay),
            Nondeterminism.Unreadable(pay, "it is no number"),
        ];

        foreach (var report in reports)
        {
            report.Description.ShouldContain("Ida");
            report.Summary.ShouldContain("pay@1");
            report.Summary.ShouldNotContain("Ida");
        }
    }
}
