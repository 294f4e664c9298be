using Coordination.Faults.Checker;

namespace Coordination.Faults.Backends;

/// <summary>Collects the figures and the violations of a run.</summary>
internal sealed class Findings
{
    public List<string> Facts { get; } = [];

    public List<Violation> Violations { get; } = [];

    /// <param name="requirement">Its id, or <c>reach</c> for a case without which the run proves nothing.</param>
    public void Require(bool holds, string requirement, string otherwise)
    {
        if (!holds)
        {
            Violations.Add(new Violation(requirement, otherwise));
        }
    }
}
