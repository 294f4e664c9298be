using System.Text.Json;
using Coordination.Persistence;

namespace Coordination.Operations;

/// <summary>The open question of a step.</summary>
/// <param name="Subject">Identifies the question, and differs each time that it is asked.</param>
/// <param name="QuestionId">The open question's id.</param>
/// <param name="Schema">The JSON Schema of the answer, or null if any answer is valid.</param>
internal sealed record StepQuestion(string Subject, string QuestionId, JsonElement? Schema)
{
    /// <summary>An expression for the stored question of the step <c>s</c>.</summary>
    internal static readonly Sql Body =
        $"(SELECT p.body FROM coordination.coord_v1_payloads p WHERE p.run_id = s.run_id AND p.step_id = s.step_id AND p.kind = 'question' LIMIT 1)";

    /// <summary>An expression for the assignee of that question.</summary>
    internal static readonly Sql Assignee = SqlFragments.JsonMember(Body, "assignee");

    /// <summary>A condition that the row <c>m</c> of <c>monitor_run</c> has a question for this assignee.</summary>
    internal static Sql RunAsks(string assignee) =>
        $"EXISTS (SELECT 1 FROM coordination.coord_v1_steps s WHERE s.run_id = m.run_id AND s.question_id IS NOT NULL AND {Assignee} = {assignee})";

    /// <summary>Returns null if the step has no open question.</summary>
    public static Task<StepQuestion?> OfAsync(Reads reads, Guid run, string step, CancellationToken cancellationToken) =>
        reads.FindAsync(
            $"""
            SELECT s.question_id, {Body} AS question, (SELECT max(h.id) FROM coordination.coord_v1_history h
              WHERE h.run_id = s.run_id AND h.step_id = s.step_id AND h.event = 'question-asked') AS history_id
            FROM coordination.coord_v1_steps s WHERE s.run_id = {run} AND s.step_id = {step} AND s.question_id IS NOT NULL
            """,
            row =>
            {
                var (id, entry) = (row.Text("question_id"), row.LongOrNull("history_id"));
                return new StepQuestion($"run:{run}:{step}:{id}:{entry}", id, SchemaIn(row.TextOrNull("question")));
            },
            cancellationToken
        );

    /// <summary>Validates an answer against the schema.</summary>
    public IReadOnlyList<BodyProblem> ProblemsOf(JsonElement answer) =>
        Schema is { } schema ? ProblemsOf(schema, answer, "parameters.answer") : [];

    /// <summary>Lists where a part of a request does not fit its schema.</summary>
    public static IReadOnlyList<BodyProblem> ProblemsOf(JsonElement schema, JsonElement value, string path) =>
        [.. JsonShape.Problems(schema, value, path).Select(problem => new BodyProblem("NOT_OF_ITS_SHAPE", problem.Path, problem.Message))];

    /// <summary>Returns the answer's schema from a stored question.</summary>
    internal static JsonElement? SchemaIn(string? question)
    {
        if (question is null)
            return null;
        try
        {
            return
                JsonSerializer.Deserialize<JsonElement>(question) is { ValueKind: JsonValueKind.Object } body
                && body.TryGetProperty("answerSchema", out var schema)
                ? schema
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
