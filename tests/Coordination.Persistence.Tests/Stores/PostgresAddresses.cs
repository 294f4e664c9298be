using Npgsql;

namespace Coordination.Persistence.Tests;

public sealed class PostgresAddresses
{
    [Theory]
    [InlineData("Host=db;Database=x", "Host=db;Database=x")]
    [InlineData("postgres://ann:p%40ss@db:5433/tickets", "Host=db;Port=5433;Username=ann;Password=p@ss;Database=tickets")]
    [InlineData("postgresql://db/tickets", "Host=db;Port=5432;Database=tickets")]
    [InlineData("postgres://ann@db/x?sslmode=require&Timeout=3", "Host=db;Port=5432;Username=ann;Database=x;SSL Mode=Require;Timeout=3")]
    [InlineData("postgres://db/a@b?Username=ann@corp", "Host=db;Port=5432;Database=a@b;Username=ann@corp")]
    public void The_database_may_be_named_as_a_uri(string text, string connectionString)
    {
        PostgresAddress.ToConnectionString(text).ShouldBe(connectionString);
        new PostgresStoreOptions { ConnectionString = text }.ConnectionString.ShouldBe(connectionString);
    }

    [Theory]
    // Neon
    [InlineData(
        "postgresql://ann:pw@ep-1.example.org/app?sslmode=require&channel_binding=require&options=endpoint%3Dep-1",
        "Host=ep-1.example.org;Port=5432;Username=ann;Password=pw;Database=app;SSL Mode=Require;Channel Binding=Require;Options=\"endpoint=ep-1\""
    )]
    // Supabase's transaction pooler, for Prisma and through Vercel
    [InlineData(
        "postgresql://postgres.ref:pw@pooler.example.org:6543/postgres?pgbouncer=true",
        "Host=pooler.example.org;Port=6543;Username=postgres.ref;Password=pw;Database=postgres;Max Auto Prepare=0"
    )]
    [InlineData(
        "postgres://postgres.ref:pw@pooler.example.org:6543/postgres?sslmode=require&supa=base-pooler.x",
        "Host=pooler.example.org;Port=6543;Username=postgres.ref;Password=pw;Database=postgres;SSL Mode=Require;Max Auto Prepare=0"
    )]
    // Amazon RDS
    [InlineData(
        "postgresql://ann:pw@db.example.org:5432/app?sslmode=verify-full&sslrootcert=/certs/global-bundle.pem",
        "Host=db.example.org;Port=5432;Username=ann;Password=pw;Database=app;SSL Mode=VerifyFull;Root Certificate=/certs/global-bundle.pem"
    )]
    // Azure
    [InlineData(
        "postgres://ann%40server:pw@db.example.org/app?ssl=true&connect_timeout=10&application_name=shop",
        "Host=db.example.org;Port=5432;Username=ann@server;Password=pw;Database=app;SSL Mode=Require;Timeout=10;Application Name=shop"
    )]
    // Cloud SQL: its socket, and client certificates
    [InlineData(
        "postgresql://ann:pw@/app?host=/cloudsql/project:region:instance",
        "Host=/cloudsql/project:region:instance;Port=5432;Username=ann;Password=pw;Database=app"
    )]
    [InlineData("postgresql://ann@%2Fcloudsql%2FProject%3Ar%3Ai/app", "Host=/cloudsql/Project:r:i;Port=5432;Username=ann;Database=app")]
    [InlineData(
        "postgresql://db?user=ann&dbname=app&sslmode=verify-ca&sslrootcert=ca.pem&sslcert=c.pem&sslkey=k.pem",
        "Host=db;Port=5432;Username=ann;Database=app;SSL Mode=VerifyCA;Root Certificate=ca.pem;SSL Certificate=c.pem;SSL Key=k.pem"
    )]
    // DigitalOcean and Heroku
    [InlineData(
        "postgresql://doadmin:pw@db.example.org:25060/defaultdb?sslmode=require",
        "Host=db.example.org;Port=25060;Username=doadmin;Password=pw;Database=defaultdb;SSL Mode=Require"
    )]
    [InlineData("postgres://u1:pw@ec2.example.org:5432/d1", "Host=ec2.example.org;Port=5432;Username=u1;Password=pw;Database=d1")]
    // Failover
    [InlineData(
        "postgres://a:5433,[::1]:5434/app?target_session_attrs=read-write",
        "Host=a:5433,[::1]:5434;Port=5432;Database=app;Target Session Attributes=read-write"
    )]
    [InlineData("postgres://a/app?target_session_attrs=read-write", "Host=a;Port=5432;Database=app")]
    [InlineData(
        "postgres://db?gssencmode=require&keepalives=1&keepalives_idle=30&keepalives_interval=5&client_encoding=UTF8",
        "Host=db;Port=5432;GSS Encryption Mode=Require;TCP Keepalive=True;TCP Keepalive Time=30;TCP Keepalive Interval=5;Client Encoding=UTF8"
    )]
    public void A_provider_s_url_is_translated(string url, string connectionString) =>
        new NpgsqlConnectionStringBuilder(PostgresAddress.ToConnectionString(url))
            .EquivalentTo(new NpgsqlConnectionStringBuilder(connectionString))
            .ShouldBeTrue(PostgresAddress.ToConnectionString(url));

    [Theory, Trait("kind", "security")]
    [InlineData("sslmode=require&sslrootcert=ca.pem", SslMode.VerifyCA, "ca.pem")]
    [InlineData("sslrootcert=ca.pem&sslmode=prefer", SslMode.VerifyCA, "ca.pem")]
    [InlineData("sslrootcert=ca.pem", SslMode.VerifyCA, "ca.pem")]
    [InlineData("sslrootcert=ca.pem&sslmode=disable", SslMode.Disable, "ca.pem")]
    [InlineData("sslrootcert=system", SslMode.VerifyFull, null)]
    [InlineData("sslmode=verify-full&sslrootcert=system", SslMode.VerifyFull, null)]
    [InlineData("sslmode=verify-full&ssl=true", SslMode.VerifyFull, null)]
    public void Certificates_are_verified_at_least_as_strictly_as_by_libpq(string query, SslMode mode, string? root)
    {
        var settings = new NpgsqlConnectionStringBuilder(PostgresAddress.ToConnectionString($"postgres://db/x?{query}"));

        (settings.SslMode, settings.RootCertificate).ShouldBe((mode, root));
    }

    [Theory]
    [InlineData("sslmode=VerifyFull", "SSL Mode=VerifyFull")]
    [InlineData("SSLMODE=Require&Root%20Certificate=ca.pem", "SSL Mode=Require;Root Certificate=ca.pem")]
    [InlineData("Max%20Auto%20Prepare=0&unknown=&unknown", "Max Auto Prepare=0")]
    [InlineData("password=a+b%26c", "Password=a+b&c")]
    public void Npgsql_s_own_keywords_keep_their_meaning(string query, string settings) =>
        PostgresAddress.ToConnectionString($"postgres://db/x?{query}").ShouldBe($"Host=db;Port=5432;Database=x;{settings}");

    [Theory]
    [InlineData("sslcrl=secret.crl", "\"sslcrl\" is not supported")]
    [InlineData("sslmode=secret", "\"sslmode\" has an invalid value")]
    [InlineData("connect_timeout=secret", "\"connect_timeout\" has an invalid value")]
    [InlineData("ssl=secret", "\"ssl\" has an invalid value")]
    [InlineData("sslrootcert=system&sslmode=require", "sslrootcert=system needs sslmode=verify-full")]
    public void A_refused_parameter_is_named_without_its_value(string query, string expected)
    {
        var refusal = Should.Throw<ArgumentException>(() => PostgresAddress.ToConnectionString($"postgres://db/x?{query}")).ToString();

        refusal.ShouldContain(expected);
        refusal.ShouldNotContain("secret");
    }

    [Theory]
    [InlineData("Host=db", GssEncryptionMode.Disable)]
    [InlineData("postgres://db/x", GssEncryptionMode.Disable)]
    [InlineData("Host=db;GssEncryptionMode=Prefer", GssEncryptionMode.Prefer)]
    [InlineData("postgres://db/x?gssencmode=require", GssEncryptionMode.Require)]
    public void GSS_encryption_is_off_unless_it_is_set(string database, GssEncryptionMode expected)
    {
        using var source = PostgresStore.CreateDataSource(new PostgresStoreOptions { ConnectionString = database });

        new NpgsqlConnectionStringBuilder(source.ConnectionString).GssEncryptionMode.ShouldBe(expected);
    }

    [Theory]
    [InlineData("postgres://ann:123?secret=more@db/x")]
    [InlineData("postgres://ann:secret,more/x@db/x")]
    [InlineData("postgres://ann:secret@/more@db/x")]
    [InlineData("postgres://ann:p@secret#more@db:5432/x")]
    [InlineData("postgres://ann:p@secret/more@db/x")]
    [InlineData("postgres://ann:p@more?secret@db/x?sslmode=require")]
    [InlineData("postgres://ann:123#secret@db/x")]
    [InlineData("postgres://ann:secret#more@db/x?sslmode=require")]
    public void A_password_that_is_not_escaped_is_refused_and_not_repeated(string text)
    {
        var checkedOptions = new PostgresStoreOptionsValidation().Validate(null, new PostgresStoreOptions { ConnectionString = text });

        Should.Throw<ArgumentException>(() => PostgresAddress.ToConnectionString(text)).Message.ShouldContain("%23");
        checkedOptions.FailureMessage.ShouldNotBeNull().ShouldContain("%23");
        checkedOptions.FailureMessage.ShouldNotContain("secret");
    }

    [Fact]
    public void An_address_that_cannot_be_read_is_refused_when_the_options_are_checked()
    {
        var options = new PostgresStoreOptions { ConnectionString = "postgres://db/x?wrong=1" };

        new PostgresStoreOptionsValidation().Validate(null, options).Failed.ShouldBeTrue();
    }
}
