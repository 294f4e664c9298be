using System.Security.Cryptography;
using System.Text;

namespace Coordination.Store;

/// <summary>Builds the step id under which a vote is claimed, of at most 64 characters. It includes the voter's name, because all voters share
/// the ballot's id. No step of a plan can contain the <c>~</c>.</summary>
internal static class VoteStep
{
    public static string Of(int round, string voter)
    {
        var step = $"vote-{round}~{voter}";
        return step.Length <= MaxStepId
            ? step
            : $"{step[..(MaxStepId - 17)]}~{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(voter)))[..16]}";
    }

    private const int MaxStepId = 64;
}
