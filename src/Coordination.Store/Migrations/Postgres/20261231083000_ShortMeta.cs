using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Coordination.Persistence.Migrations.Postgres;

/// <summary>
/// Abbreviates <c>outbox.meta</c> in rows that are not due yet, most of which are deleted unread. Each recurring phrase becomes a control character,
/// which JSON cannot contain. Every release reads the column only by claiming the row or by copying it to <c>dead_letter</c>, and both restore the text.
/// </summary>
[DbContext(typeof(PostgresMessagingDbContext))]
[Migration("20261231083000_ShortMeta")]
internal sealed class ShortMeta : Migration
{
    /// <summary>The longest text that is abbreviated or restored. A team can store any text, and must not make a claim expand it without limit.</summary>
    private const string IsSmall = "octet_length(NEW.meta) <= 2000";

    private const string Start = """'{"headers":{"coord-contract":"'""";

    /// <summary>The codes omit 9, 10 and 13, which are white space in JSON.</summary>
    private static readonly (int Code, string Phrase)[] Phrases =
    [
        (1, Start),
        (2, Header("minor")),
        (3, Header("transaction-id")),
        (4, Header("sender-type")),
        (5, Header("sender-instance")),
        (6, Header("sender-build")),
        (7, Header("sent-at")),
        (8, Header("hops")),
        (11, Header("tenant")),
        (12, Header("causation-id")),
        (14, Header("run-id")),
        (15, Header("step-id")),
        (16, Header("attempt")),
        (17, Header("deadline")),
        (18, """'"},"correlationId":"'"""),
        (19, """'","initiatorId":"'"""),
        (20, "coalesce(NEW.group_id::text, '')"),
    ];

    private static string Header(string name) => $"""'","coord-{name}":"'""";

    /// <summary>One expression, because PL/pgSQL prepares each of them again in every transaction.</summary>
    private static string Replacements(Func<string, string, string> arguments) =>
        Phrases.Aggregate("NEW.meta", (text, next) => $"replace({text},\n            {arguments(next.Phrase, $"chr({next.Code})")})");

    // Triggers fire in the order of their names, and outbox_of_team may clear group_id.
    protected override void Up(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            $"""
            SELECT set_config('lock_timeout', '5s', TRUE);
            CREATE FUNCTION coordination.shorten_meta() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
            BEGIN
                IF NEW.due_at > NEW.created_at AND {IsSmall} AND starts_with(NEW.meta, {Start}) THEN
                    NEW.meta := {Replacements((phrase, code) => $"{phrase}, {code}")};
                END IF;
                RETURN NEW;
            END $$;
            CREATE FUNCTION coordination.restore_meta() RETURNS trigger LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
            BEGIN
                IF {IsSmall} AND starts_with(NEW.meta, chr(1)) THEN
                    NEW.meta := {Replacements((phrase, code) => $"{code}, {phrase}")};
                END IF;
                RETURN NEW;
            END $$;
            CREATE TRIGGER dead_letter_restore_meta BEFORE INSERT ON coordination.dead_letter FOR EACH ROW EXECUTE FUNCTION coordination.restore_meta();
            CREATE TRIGGER outbox_restore_meta BEFORE UPDATE ON coordination.outbox FOR EACH ROW EXECUTE FUNCTION coordination.restore_meta();
            CREATE TRIGGER outbox_shorten_meta BEFORE INSERT ON coordination.outbox FOR EACH ROW EXECUTE FUNCTION coordination.shorten_meta();
            """
        );

    protected override void Down(MigrationBuilder migrationBuilder) =>
        migrationBuilder.Sql(
            """
            DROP FUNCTION coordination.shorten_meta CASCADE;
            UPDATE coordination.outbox SET meta = meta WHERE starts_with(meta, chr(1));
            DROP FUNCTION coordination.restore_meta CASCADE;
            """
        );
}
