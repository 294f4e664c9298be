using System.Text.Encodings.Web;
using System.Text.Json;
using Coordination.Contracts;
using Coordination.Contracts.V1;
using Coordination.Host.CommandLine;
using Coordination.Sagas.Runs;

namespace Coordination.Host.Runs;

/// <summary>
/// Reads a plan and judges it before anything is sent: its JSON by the same rules the host reads messages with, then the graph. Whether the agent
/// types exist is for the host to say.
/// </summary>
internal static class PlanFile
{
    // Escapes would make a text in other letters than these larger than it is.
    private static readonly JsonSerializerOptions AsSent = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static readonly JsonDocumentOptions Lenient = new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    public static async Task<RunPlan> ReadAsync(string file, Terminal terminal, string requester, CancellationToken cancellationToken)
    {
        var text = await InputFile.ReadAsync(file, terminal, FileLimits.Plan, cancellationToken);
        var name = InputFile.NameOf(file);
        var (plan, problems) = Read(text, name, requester);
        return plan is not null && problems.Count == 0 ? plan : throw Rejected(name, problems);
    }

    /// <summary>One line a problem; details carry them for machines.</summary>
    public static CommandFailure Rejected(string what, IReadOnlyList<Problem> problems, int exitCode = ExitCode.Usage) =>
        new(exitCode, $"{what}: {problems.Count} problem(s)\n" + string.Join('\n', problems.Select(Line)), problems);

    // The contracts' messages begin with the path, the graph's do not.
    private static string Line(Problem problem) =>
        problem.Message.StartsWith(problem.Path, StringComparison.Ordinal)
            ? $"  {problem.Code}  {problem.Message}"
            : $"  {problem.Code}  {problem.Path}: {problem.Message}";

    private static (RunPlan? Plan, IReadOnlyList<Problem> Problems) Read(string text, string name, string requester)
    {
        JsonElement plan;
        try
        {
            // The contract reader below sees the plan inside a message; only here the line of a JSON fault is the file's own.
            using var document = JsonDocument.Parse(text, Lenient);
            plan = document.RootElement.Clone();
        }
        catch (JsonException exception)
        {
            throw new CommandFailure(ExitCode.Usage, JsonFault.In(name, exception));
        }
        if (Doubles(plan, "plan").ToList() is { Count: > 0 } doubles)
            return (null, doubles);
        var contract = ContractCatalog.Find("run.submit.v2")!;
        byte[] message;
        try
        {
            message = JsonSerializer.SerializeToUtf8Bytes(
                new
                {
                    runId = Guid.NewGuid(),
                    plan,
                    requester,
                },
                AsSent
            );
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or ArgumentException)
        {
            throw new CommandFailure(ExitCode.Usage, $"{name} has a string with an unpaired surrogate (\\ud800 to \\udfff).");
        }
        var reading = ContractReader.Read(contract.Id, $"{contract.Minor}", message, BodyLimits.WholeMessage);
        if (reading.Ok)
            return Judge(((SubmitRun)reading.Message!).Plan, []);
        // A plan whose JSON has the right shape is looked at as a graph too: one submission shows all there is to mend.
        return Shaped(plan) is { } shaped ? Judge(shaped, reading.Problems) : (null, reading.Problems);
    }

    /// <summary>Members that are there twice: which of the two was meant nobody knows.</summary>
    private static IEnumerable<Problem> Doubles(JsonElement element, string path)
    {
        if (element.ValueKind == JsonValueKind.Array)
            return element.EnumerateArray().SelectMany((item, i) => Doubles(item, $"{path}[{i}]"));
        if (element.ValueKind != JsonValueKind.Object)
            return [];
        var names = new HashSet<string>(StringComparer.Ordinal);
        return element
            .EnumerateObject()
            .SelectMany(member =>
                names.Add(member.Name)
                    ? Doubles(member.Value, $"{path}.{member.Name}")
                    :
                    [
                        new Problem
                        {
                            Code = ReasonCode.ContractInvalid,
                            Path = $"{path}.{member.Name}",
                            Message = "appears twice: remove one of them",
                        },
                    ]
            );
    }

    private static (RunPlan Plan, IReadOnlyList<Problem> Problems) Judge(RunPlan plan, IReadOnlyList<Problem> found)
    {
        var places = found.Select(problem => problem.Path).ToHashSet(StringComparer.Ordinal);
        var more = PlanCheck.BeforeSubmission(plan).Where(problem => !places.Contains(problem.Path));
        return (plan, [.. found, .. more]);
    }

    private static RunPlan? Shaped(JsonElement plan)
    {
        try
        {
            // Serializing removes the comments and trailing commas.
            return JsonSerializer.SerializeToElement(plan, AsSent).Deserialize<RunPlan>(ContractJson.Options);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
