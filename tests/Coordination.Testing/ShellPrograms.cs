namespace Coordination.Testing;

/// <summary>Starts the shells, which <c>test.sh</c> installs, without a user's settings.</summary>
public static class ShellPrograms
{
    /// <summary>Returns the command that runs a script until one of its commands fails.</summary>
    public static string[] Running(this ShellKind shell, string script) =>
        shell switch
        {
            ShellKind.Bash => ["bash", "--noprofile", "--norc", "-ec", script],
            ShellKind.Zsh => ["zsh", "-fec", script],
            _ =>
            [
                "env",
                // PowerShell 7.6 is built for .NET 10.
                "DOTNET_ROLL_FORWARD=Major",
                "POWERSHELL_TELEMETRY_OPTOUT=1",
                "NO_COLOR=1",
                Environment.GetEnvironmentVariable("COORDINATION_POWERSHELL")
                    ?? Path.Combine(ManualBlock.Root, "artifacts/powershell/pwsh"),
                "-NoProfile",
                "-NonInteractive",
                "-Command",
                $"$env:DOTNET_ROLL_FORWARD = $null; $ErrorActionPreference = 'Stop'; $PSNativeCommandUseErrorActionPreference = $true\n{script}",
            ],
        };
}
