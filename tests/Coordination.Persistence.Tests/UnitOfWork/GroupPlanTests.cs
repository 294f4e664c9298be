using CsCheck;

namespace Coordination.Persistence.Tests.UnitOfWork;

/// <summary>How the statements of several units of work are put into one transaction.</summary>
[Trait("kind", "counterexample")]
public sealed class A_plan_of_a_group
{
    [Fact]
    public void Statements_of_one_text_are_one_step()
    {
        var plan = GroupPlan.Of([
            [Of("insert", 1), Of("update", 1)],
            [Of("insert", 2), Of("update", 2)],
            [Of("update", 3)],
        ]);

        plan.Select(step => (step[0].Text, step.Count)).ShouldBe([("insert", 2), ("update", 3)]);
    }

    [Fact]
    public void Units_at_different_points_of_one_way_share_the_rest_of_it()
    {
        var plan = GroupPlan.Of([
            [Of("begin", 1), Of("run", 1), Of("history", 1), Of("claim", 1)],
            [Of("close", 2), Of("run", 2), Of("history", 2), Of("claim", 2)],
            [Of("history", 3)],
            [Of("close", 4), Of("run", 4), Of("history", 4)],
        ]);

        plan.Select(step => (step[0].Text, step.Count)).ShouldBe([("begin", 1), ("close", 2), ("run", 3), ("history", 4), ("claim", 2)]);
    }

    [Fact]
    public void Of_statements_that_build_on_the_same_key_each_has_a_step_of_its_own()
    {
        var (one, other) = (Guid.CreateVersion7(), Guid.CreateVersion7());
        var plan = GroupPlan.Of([
            [Of("append", 1) with { BuildsOn = one }, Of("change", 1)],
            [Of("append", 2) with { BuildsOn = other }, Of("change", 2)],
            [Of("append", 3) with { BuildsOn = one }, Of("change", 3)],
        ]);

        plan.Select(step => (step[0].Text, step.Count)).ShouldBe([("append", 2), ("append", 1), ("change", 3)]);
        plan.ShouldAllBe(step =>
            step.Where(s => s.BuildsOn != null).DistinctBy(s => s.BuildsOn).Count() == step.Count(s => s.BuildsOn != null)
        );
    }

    [Fact]
    public void Every_units_order_is_kept_and_no_step_holds_two_of_one_unit() =>
        Gen.Int[0, 3]
            .Array[0, 6]
            .Array[1, 6]
            .Sample(
                units =>
                {
                    var statements = units.Select(
                        (unit, u) => (IReadOnlyList<Statement>)[.. unit.Select((text, i) => Of($"text {text}", (u * 100) + i))]
                    );
                    var plan = GroupPlan.Of(statements.ToList());
                    var flat = plan.SelectMany(step => step).Select(statement => (int)statement.Parameters[0].Value!).ToList();
                    return flat.Count == units.Sum(unit => unit.Length)
                        && units
                            .Select((unit, u) => (unit, u))
                            .All(x => flat.Where(n => n / 100 == x.u).SequenceEqual(Enumerable.Range(x.u * 100, x.unit.Length)))
                        && plan.All(step => step.Select(s => s.Text).Distinct().Count() == 1)
                        && plan.All(step => step.Select(s => (int)s.Parameters[0].Value! / 100).Distinct().Count() == step.Count);
                },
                iter: 100
            );

    [Theory]
    [InlineData(
        "INSERT INTO t (a, b) VALUES (@a, CAST(@b AS jsonb))",
        """INSERT INTO t (a, b) SELECT r."a", CAST(r."b" AS jsonb) FROM unnest($1, $2) AS r("a", "b")"""
    )]
    [InlineData(
        "insert into s.t values (@a, 'it''s @a', clock_timestamp(), @b) ON CONFLICT (a) DO NOTHING",
        """INSERT INTO s.t SELECT r."a", 'it''s @a', clock_timestamp(), r."b" FROM unnest($1, $2) AS r("a", "b") ON CONFLICT (a) DO NOTHING"""
    )]
    [InlineData("INSERT INTO t (a) VALUES (@a), (@b)", null)]
    [InlineData("INSERT INTO t (a) VALUES (@a) ON CONFLICT (a) DO UPDATE SET a = @b", null)]
    [InlineData("UPDATE t SET a = @a WHERE b = @b", null)]
    public void A_plain_insert_has_a_form_for_many_rows(string text, string? many)
    {
        var statement = new Statement(text, ("a", 1, ColumnKind.Int32), ("b", "x", ColumnKind.Text));

        ManyRowsSql.Of(statement)?.Text.ShouldBe(many);
        (ManyRowsSql.Of(statement) is null).ShouldBe(many is null);
    }

    [Fact]
    public void Upserts_of_different_rows_have_a_form_for_many_rows()
    {
        const string Tail = "ON CONFLICT (a) DO UPDATE SET b = sums.b + excluded.b";
        var statement = new Statement(
            $"INSERT INTO t AS sums (a, b) VALUES (@a, @b) {Tail}",
            ("a", 1, ColumnKind.Int32),
            ("b", 2, ColumnKind.Int32)
        )
        {
            IsAppended = true,
        };

        ManyRowsSql
            .Of(statement)
            .ShouldNotBeNull()
            .Text.ShouldBe($"""INSERT INTO t AS sums (a, b) SELECT r."a", r."b" FROM unnest($1, $2) AS r("a", "b") {Tail}""");
        ManyRowsSql.Of(new Statement($"{statement.Text} + 1", statement.Parameters)).ShouldBeNull();
    }

    private static Statement Of(string text, int id) => new(text, ("id", id, ColumnKind.Int32));
}
