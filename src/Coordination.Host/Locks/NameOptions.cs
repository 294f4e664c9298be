using System.CommandLine;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Locks;

/// <summary>The arguments that <c>locks</c> and <c>records</c> share.</summary>
internal sealed class NameOptions(string what)
{
    public Argument<string> Name { get; } = new("NAME") { Description = $"The {what}'s name, for example account/17." };

    public Option<string?> Tenant { get; } =
        new("--tenant") { Description = $"The {what}'s tenant. Default: default.", HelpName = "TENANT" };

    public Option<string?> OnlyTenant { get; } = new("--tenant") { Description = "Include only this tenant.", HelpName = "TENANT" };

    public Option<string?> Prefix { get; } =
        new("--prefix") { Description = "Include only names that begin with this text.", HelpName = "TEXT" };

    public Option<int> Limit { get; } = CommonOptions.Limit();

    public Option<string?> Note { get; } = new("--note") { Description = "The reason, for the audit log.", HelpName = "TEXT" };

    public (string Tenant, string Name) Key(Invocation invocation) =>
        LockNames.Fault(invocation.Arguments.GetValue(Name)) is { } fault
            ? throw new CommandFailure(ExitCode.Usage, $"The {what}'s name is invalid: {fault}.")
            : (Checked(invocation.Arguments.GetValue(Tenant)), invocation.Arguments.GetValue(Name)!);

    public NameQuery Query(Invocation invocation) =>
        new(
            invocation.Arguments.GetValue(OnlyTenant) is { } tenant ? [Checked(tenant)] : null,
            invocation.Arguments.GetValue(Prefix),
            After: null,
            invocation.Arguments.GetValue(Limit)
        );

    private static string Checked(string? tenant)
    {
        try
        {
            return CurrentStep.TenantOf(tenant);
        }
        catch (ArgumentException refused)
        {
            throw CommandFailure.Of(ExitCode.Usage, refused);
        }
    }
}
