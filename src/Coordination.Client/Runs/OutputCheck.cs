using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Client;

/// <summary>Tells a client's caller that it reads an output in which a member seems to be renamed.</summary>
internal sealed partial class OutputCheck(ILogger logger, bool isStrict)
{
    public static OutputCheck Default { get; } = new(NullLogger.Instance, isStrict: false);

    /// <summary>Returns the notice for the caller, if any. A step gets a mark instead, because it may put what it has read into a prompt.</summary>
    /// <param name="runId">The run that has the output.</param>
    /// <param name="output">The output.</param>
    /// <param name="type">The type that reads it.</param>
    /// <param name="step">Reports to the step that reads it, where that is not the current one.</param>
    /// <exception cref="InvalidOperationException">The program has strict checks.</exception>
    public string? Apply(Guid runId, JsonElement output, Type type, Action<string>? step = null)
    {
        if (MemberMatch.Renaming(output, type) is not { } notice)
        {
            return null;
        }

        var problem = $"The output of run {runId} may be misread. {notice}";
        if ((CurrentStep.Value?.WarnOrRefuse ?? step) is { } report)
        {
            report(problem);
            return null;
        }

        Misread(logger, isStrict ? throw new InvalidOperationException(problem) : problem);
        return notice;
    }

    [LoggerMessage(3270, LogLevel.Warning, "{Problem}")]
    private static partial void Misread(ILogger logger, string problem);
}
