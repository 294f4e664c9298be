namespace Coordination.Testing;

/// <summary>The Python with the SDK's dependencies, which <c>test.sh</c> installs.</summary>
public static class PythonEnvironment
{
    public static string Interpreter { get; } =
        Environment.GetEnvironmentVariable("COORDINATION_PYTHON") ?? Path.Combine(ManualBlock.Root, "artifacts/python/bin/python");
}
