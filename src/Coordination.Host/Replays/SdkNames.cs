using Coordination.Gateway;
using Coordination.Workers;

namespace Coordination.Host.Replays;

/// <summary>Replaces the names of C# in the advice of a replay with those of the program's language.</summary>
internal static class SdkNames
{
    private static readonly (string InCSharp, string InPython, string InTypeScript)[] Names =
    [
        ($"option {nameof(AgentOptions.KeepModelAnswers)}", "option keep_model_answers", "option keepModelAnswers"),
        ($"{nameof(AgentOptions)}.{nameof(AgentOptions.KeepPrompts)}", "keep_prompts", "keepPrompts"),
        ("pass withCheckpoints: true", "pass with_checkpoints=True", "pass withCheckpoints: true"),
        ("clean-up (ICleanUpAgent)", "undo or clean_up", "undo or cleanUp"),
        ("Update the package Coordination.Workers", "Update the command coordination", "Update the command coordination"),
        ("Update the package Coordination.TestHost", "Update the command coordination", "Update the command coordination"),
    ];

    public static string In(ProgramConnection program, string text) =>
        Names.Aggregate(
            text,
            (renamed, name) =>
                renamed.Replace(name.InCSharp, program.IsPython ? name.InPython : name.InTypeScript, StringComparison.Ordinal)
        );
}
