using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Coordination.Contracts;
using Coordination.Contracts.V1;

namespace Coordination.Client;

/// <summary>An element of the column <c>run_rejection.problems</c>.</summary>
internal sealed partial record StoredProblem(string Code, string Path, string Message, string? UnknownAgentType = null)
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    public static string Write(IEnumerable<Problem> problems) =>
        JsonSerializer.Serialize(
            problems.Select(problem => new StoredProblem(problem.Code, problem.Path, problem.Message, problem.UnknownAgentType)),
            Options
        );

    /// <summary>Returns the agent types that no worker had announced when the plan was rejected.</summary>
    public static IEnumerable<string> UnknownAgentTypes(string problems) =>
        (JsonSerializer.Deserialize<List<StoredProblem>>(problems, Options) ?? [])
            .Where(problem => problem.Code == ReasonCode.AdmissionDenied)
            .Select(problem =>
                problem.UnknownAgentType
                ?? (ReleasedMessage().Match(problem.Message) is { Success: true } match ? match.Groups["type"].Value : null)
            )
            .OfType<string>();

    // Up to format 3, hosts stored the agent type only in this message.
    [GeneratedRegex("^there is no agent type '(?<type>[^']*)'", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex ReleasedMessage();
}
