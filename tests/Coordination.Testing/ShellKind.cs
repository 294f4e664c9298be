namespace Coordination.Testing;

/// <summary>A shell into which readers type the manual's commands.</summary>
public enum ShellKind
{
    Bash,
    Zsh,
    PowerShell,
}
