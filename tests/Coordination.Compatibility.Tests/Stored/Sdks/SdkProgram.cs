using Coordination.Testing;

namespace Coordination.Compatibility.Tests.Stored;

/// <summary>The Python or the TypeScript programs in <c>Programs</c>.</summary>
/// <param name="Sdk">The SDK's folder in <c>sdks</c>.</param>
/// <param name="Checkout">The checkout whose SDK the program imports.</param>
internal sealed record SdkProgram(string Sdk, string Checkout)
{
    public static readonly string[] Sdks = ["python", "typescript"];

    /// <summary>The program on the SDK of this checkout.</summary>
    public static SdkProgram Current(string sdk) => new(sdk, ManualBlock.Root);

    public static string FolderOf(string release) =>
        Path.Combine(ManualBlock.Root, "tests/Coordination.Compatibility.Tests/Programs", release);

    /// <summary>Returns the command line of a release's program, such as <c>checks</c> or <c>caller</c>.</summary>
    public string[] Command(string module, string release = "0.5")
    {
        var file = Path.Combine(FolderOf(release), Sdk, module);
        return Sdk == "python"
            ? ["env", $"PYTHONPATH={Path.Combine(Checkout, "sdks/python/src")}", PythonEnvironment.Interpreter, "-B", $"{file}.py"]
            : [NodeEnvironment.Current, "--import", Path.Combine(Checkout, "sdks/typescript/tests/resolve.ts"), $"{file}.ts"];
    }
}
