using System;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Persistence.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresMessagingDbContext))]
    [Migration("20261221224901_Teams")]
    public class Teams : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.CreateTable(
                name: "team",
                schema: "coordination",
                columns: table => new
                {
                    name = table.Column<string>(type: "text", nullable: false),
                    tenant = table.Column<string>(type: "text", nullable: false),
                    agents = table.Column<string>(type: "text", nullable: false),
                    voters = table.Column<string>(type: "text", nullable: false),
                    for_people = table.Column<bool>(type: "boolean", nullable: false),
                    changed_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("pk_team", x => x.name);
                });

            migrationBuilder.AddColumn<string>(
                name: "written_by",
                schema: "coordination",
                table: "outbox",
                type: "text",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "written_by",
                schema: "coordination",
                table: "stored_body",
                type: "text",
                nullable: true);

            // Not with the column: rows that are there would be said to be written by whoever migrates.
            migrationBuilder.Sql("ALTER TABLE coordination.outbox ALTER COLUMN written_by SET DEFAULT SESSION_USER;");
            migrationBuilder.Sql("ALTER TABLE coordination.stored_body ALTER COLUMN written_by SET DEFAULT SESSION_USER;");
            migrationBuilder.Sql(OwnLettersV1.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("DROP VIEW coordination.own_submission_letter;");
            migrationBuilder.DropColumn(
                name: "written_by",
                schema: "coordination",
                table: "stored_body");

            migrationBuilder.DropColumn(
                name: "written_by",
                schema: "coordination",
                table: "outbox");

            migrationBuilder.DropTable(
                name: "team",
                schema: "coordination");
        }
    }
}
