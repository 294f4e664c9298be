using Microsoft.Data.Sqlite;
using Npgsql;

namespace Coordination.Persistence.Tests;

public sealed class A_failed_statement
{
    [Theory]
    [InlineData("57P01", 13, 13, "Unavailable")]
    [InlineData("40P01", 5, 5, "Conflict")]
    [InlineData("23505", 19, 1555, "Conflict")]
    [InlineData("23502", 19, 1299, "InvalidValue")]
    [InlineData("54000", 18, 18, "InvalidValue")]
    [InlineData("22P02", 20, 20, "InvalidValue")]
    [InlineData("42P01", 1, 1, "Setup")]
    [InlineData("XX000", 2, 2, "Other")]
    public void Means_the_same_on_both_databases(string state, int code, int extendedCode, string expected)
    {
        SqlErrors.Classify(new PostgresException("failed", "ERROR", "ERROR", state)).ToString().ShouldBe(expected);
        SqlErrors.Classify(new SqliteException("failed", code, extendedCode)).ToString().ShouldBe(expected);
    }
}
