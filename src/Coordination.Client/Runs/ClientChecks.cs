using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Client;

/// <summary>Tells a client's caller of a problem that a correct program can also cause, or refuses it under strict checks.</summary>
internal sealed partial class ClientChecks(ILogger logger, bool isStrict, ReleaseDefaults defaults)
{
    public static ClientChecks Default { get; } = new(NullLogger.Instance, isStrict: false, ReleaseDefaults.Original);

    /// <summary>Logs the problem or, inside a step, marks the step's run.</summary>
    /// <exception cref="InvalidOperationException">The program has strict checks.</exception>
    public void WarnOrRefuse(CheckProblem problem)
    {
        if (CurrentStep.Value?.WarnOrRefuse is { } report)
        {
            report(problem);
        }
        else
        {
            Warn(logger, problem.IsRefused(isStrict, defaults) ? throw new InvalidOperationException(problem.Text) : problem.Text);
        }
    }

    /// <summary>Logs the problem, even under strict checks.</summary>
    public void Warn(string problem) => Warn(logger, problem);

    /// <summary>Returns a notice if a member of an output seems to be renamed. A step gets a mark instead, because it may put what it has read into a prompt.</summary>
    /// <param name="runId">The run that has the output.</param>
    /// <param name="output">The output.</param>
    /// <param name="type">The type that reads it.</param>
    /// <param name="step">Reports to the step that reads it, where that is not the current one.</param>
    /// <exception cref="InvalidOperationException">The program has strict checks.</exception>
    public string? Output(Guid runId, JsonElement output, Type type, Action<CheckProblem>? step = null)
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

        WarnOrRefuse(problem);
        return notice;
    }

    [LoggerMessage(3270, LogLevel.Warning, "{Problem}")]
    private static partial void Warn(ILogger logger, string problem);
}
