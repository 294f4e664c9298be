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
