using Microsoft.Extensions.Options;
using Npgsql;

namespace Coordination.Persistence;

/// <summary>Settings of the PostgreSQL store.</summary>
public sealed class PostgresStoreOptions
{
    /// <summary>
    /// Npgsql connection string, or <c>postgres://user:password@host:5432/name</c>. Unless it says otherwise, statements are prepared automatically and connections are not reset when they return to the
    /// pool (the store restores the session state that it changes). Behind a pooler without support for prepared statements add <c>Max Auto Prepare=0</c>.
    /// Of several hosts the primary is used, unless <c>Target Session Attributes</c> is set. The store ignores <c>Enlist</c>: its connections never join a transaction scope.
    /// </summary>
    public string? ConnectionString
    {
        get;
        set => field = Plain(value);
    }

    /// <summary>
    /// A file that holds the password, in place of one in the connection string. It is read for each new connection: a changed password needs no restart.
    /// </summary>
    public string? PasswordFile { get; set; }

    /// <summary>Further settings of the data source, for example a password provider, certificates or tracing.</summary>
    public Action<NpgsqlDataSourceBuilder>? ConfigureDataSource { get; set; }

    // An invalid value is reported when the options are validated.
    private static string? Plain(string? given)
    {
        try
        {
            return given is null ? null : PostgresAddress.ToConnectionString(given);
        }
        catch (ArgumentException)
        {
            return given;
        }
    }

    /// <summary>Applies the settings that all data sources share.</summary>
    /// <param name="builder">The builder of the data source.</param>
    /// <param name="forApplication">Only the application uses it, so it enlists in transaction scopes if the connection string says so.</param>
    internal void Prepare(NpgsqlDataSourceBuilder builder, bool forApplication = false)
    {
        if (PasswordFile is { } file)
        {
            builder.ConnectionStringBuilder.Password = null;
            builder.UsePasswordProvider(_ => SecretFile.Read(file), (_, _) => ValueTask.FromResult(SecretFile.Read(file)));
        }

        GssEncryption.DisableByDefault(builder.ConnectionStringBuilder);
        ConfigureDataSource?.Invoke(builder);
        HostList.TargetPrimaryByDefault(builder.ConnectionStringBuilder);
        if (!forApplication)
        {
            // A connection serves many callers, so the rollback of one caller's scope would revert commits already confirmed to the others.
            builder.ConnectionStringBuilder.Enlist = false;
        }
    }

    /// <summary>
    /// How long the relay has to deliver a committed message from memory before the sweep treats it as lost. It must exceed the slowest publish.
    /// Zero makes messages due immediately, which is meant for tests.
    /// </summary>
    public TimeSpan Grace { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>The maximum number of concurrent group commits, 1 to 16. More than the number of processors brings no benefit.</summary>
    public int CommitLanes { get; set; } = 2;

    /// <summary>The maximum number of units of work in a group commit, 1 to 1,000. With 1, each commits separately.</summary>
    public int MostInCommit { get; set; } = 256;

    /// <summary>The transport is in memory: a message's row stays until its receiver has committed.</summary>
    public bool Embedded { get; set; }

    public RetentionOptions Retention { get; } = new();
}

internal sealed class PostgresStoreOptionsValidation : IValidateOptions<PostgresStoreOptions>
{
    public ValidateOptionsResult Validate(string? name, PostgresStoreOptions options)
    {
        var problems = new List<string>();
        if (string.IsNullOrWhiteSpace(options.ConnectionString))
        {
            problems.Add(
                "PostgresStoreOptions.ConnectionString is missing. Give one such as \"Host=localhost;Database=coordination;Username=coordination;Password=...\"."
            );
        }
        else if (Parse(options.ConnectionString) is { } fault)
        {
            problems.Add($"PostgresStoreOptions.ConnectionString cannot be read: {fault}");
        }

        if (options.Grace < TimeSpan.Zero)
        {
            problems.Add($"PostgresStoreOptions.Grace is {options.Grace}: it must not be negative.");
        }

        if (options.CommitLanes is < 1 or > 16)
        {
            problems.Add($"PostgresStoreOptions.CommitLanes is {options.CommitLanes}: 1 to 16 are allowed.");
        }

        if (options.MostInCommit is < 1 or > 1_000)
        {
            problems.Add($"PostgresStoreOptions.MostInCommit is {options.MostInCommit}: 1 to 1,000 are allowed.");
        }

        problems.AddRange(options.Retention.Problems(nameof(PostgresStoreOptions)));
        return problems.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(problems);
    }

    private static string? Parse(string connectionString)
    {
        try
        {
            var builder = new NpgsqlConnectionStringBuilder(PostgresAddress.ToConnectionString(connectionString));
            return string.IsNullOrEmpty(builder.Host) ? "it names no Host." : null;
        }
        catch (ArgumentException error)
        {
            return error.Message;
        }
    }
}
