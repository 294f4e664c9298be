using System.CommandLine;
using Coordination.Host.CommandLine;

namespace Coordination.Host.Teams;

/// <summary>The broker's part of a team command: applied through the management API, or else printed as commands.</summary>
internal abstract class TeamBroker : IDisposable
{
    public static readonly Option<string?> ManagementPasswordFile = new("--management-password-file")
    {
        Description = "Read the administrator's password from this file. --management then names only the user.",
        HelpName = "FILE",
    };

    public static readonly Option<Uri?> Management = new("--management")
    {
        Description =
            "RabbitMQ's management API with an administrator's login: http[s]://user:password@host:15672[/prefix]. Without it, the broker commands are printed.",
        HelpName = "ADDRESS",
        CustomParser = given =>
        {
            if (
                given.Tokens is [var token, ..]
                && Uri.TryCreate(token.Value, UriKind.Absolute, out var address)
                && address.Scheme is "http" or "https"
                && address.UserInfo.Length > 0
                && (address.UserInfo.Contains(':', StringComparison.Ordinal) || given.GetResult(ManagementPasswordFile) is not null)
                // An unescaped character in the password would make part of the password the host name.
                && !(address.PathAndQuery + address.Fragment).Contains('@', StringComparison.Ordinal)
            )
                return address;
            given.AddError(
                "--management needs a URL with a user and password: http://admin:password@localhost:15672. In the password, write @ / ? # as %40 %2F %3F %23."
            );
            return null;
        },
    };

    /// <summary>The commands that an operator still has to run.</summary>
    public virtual IReadOnlyList<string> Commands => [];

    /// <summary>The user's permissions in other virtual hosts. Such a user is never deleted and keeps its password.</summary>
    public virtual IReadOnlyList<string> OtherVirtualHosts => [];

    /// <summary>Whether the user is known to have no permissions here, as after an unfinished <c>teams add</c>.</summary>
    public virtual bool IsMissing => false;

    /// <summary>Whether the user is known to log in with a certificate only.</summary>
    public virtual bool UsesCertificate => false;

    /// <exception cref="CommandFailure">The management API is unreachable, or its user is not an administrator.</exception>
    public static async Task<TeamBroker> OpenAsync(
        Invocation invocation,
        TeamTarget target,
        string login,
        CancellationToken cancellationToken
    ) =>
        AddressOf(invocation.Arguments) is { } address
            ? await ManagedBroker.SignInAsync(invocation, address, target, login, cancellationToken)
            : new PrintedBroker(target.VirtualHost, login);

    /// <summary>Checks, without changing anything, that the change can be applied.</summary>
    public virtual Task CheckAsync(TeamChange change, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Checks, without changing anything, that the team can be removed.</summary>
    public virtual Task CheckRemovalAsync(Team team, bool anyway, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Takes away what the team loses. It runs before the database changes, so that a repeated command still knows what that is.</summary>
    public virtual Task WithdrawAsync(TeamChange change, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Gives the user its permissions, and its new credential if there is one.</summary>
    public abstract Task GrantAsync(TeamChange change, BrokerCredential? credential, CancellationToken cancellationToken);

    public abstract Task RemoveAsync(Team team, CancellationToken cancellationToken);

    public virtual void Dispose() { }

    private static Uri? AddressOf(ParseResult arguments)
    {
        var address = arguments.GetValue(Management);
        if (arguments.GetValue(ManagementPasswordFile) is not { } file)
            return address;
        if (address is null || address.UserInfo.Contains(':', StringComparison.Ordinal))
            throw new CommandFailure(ExitCode.Usage, "--management-password-file needs --management with a user and no password.");
        return new UriBuilder(address) { Password = Uri.EscapeDataString(PasswordFile.Read(file, "administrator's password")) }.Uri;
    }
}

/// <summary>How a user logs in to the broker.</summary>
/// <param name="Password">Null: with a certificate.</param>
internal sealed record BrokerCredential(string? Password);
