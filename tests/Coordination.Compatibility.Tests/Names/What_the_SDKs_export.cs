using Coordination.Compatibility.Tests.Stored;
using Coordination.Testing;

namespace Coordination.Compatibility.Tests.Names;

/// <summary>The names that programs import from the SDKs, with their members and parameters. The scripts in <c>Sdks</c> print them.</summary>
[Trait("kind", "compatibility"), Trait("tier", "ci")]
public sealed class What_the_SDKs_export
{
    [Fact]
    public async Task Every_name_and_parameter_of_the_Python_SDK_stands()
    {
        var lines = await ChildProcess.RunAsync(
            [PythonEnvironment.Interpreter, "-B", Script("python_names.py")],
            ("PYTHONPATH", Path.Combine(ManualBlock.Root, "sdks/python/src"))
        );

        Released.ShouldStand("python-sdk.txt", lines.Select(Item.Parse));
    }

    [Fact]
    public async Task Every_name_and_parameter_of_the_TypeScript_SDK_stands()
    {
        var sdk = Path.Combine(ManualBlock.Root, "sdks/typescript");

        var lines = await ChildProcess.RunAsync([NodeEnvironment.Current, Script("typescript-names.mjs"), sdk]);

        Released.ShouldStand("typescript-sdk.txt", lines.Select(Item.Parse));
    }

    private static string Script(string name) => Path.GetFullPath($"../Sdks/{name}", Released.PathOf(""));
}
