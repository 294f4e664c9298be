using System;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Monitor.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresMonitorDbContext))]
    [Migration("20261221215730_Notices")]
    public class Notices : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.CreateTable(
                name: "monitor_matter",
                schema: "coordination",
                columns: table => new
                {
                    id = table.Column<Guid>(type: "uuid", nullable: false),
                    topic = table.Column<string>(type: "text", nullable: false),
                    kind = table.Column<string>(type: "text", nullable: false),
                    title = table.Column<string>(type: "text", nullable: false),
                    href = table.Column<string>(type: "text", nullable: false),
                    seen_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: false),
                    last_seen_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: false),
                    ended_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: true)
                },
                constraints: table =>
                {
                    table.PrimaryKey("pk_monitor_matter", x => x.id);
                });

            migrationBuilder.CreateTable(
                name: "monitor_notice",
                schema: "coordination",
                columns: table => new
                {
                    id = table.Column<Guid>(type: "uuid", nullable: false),
                    matter_id = table.Column<Guid>(type: "uuid", nullable: false),
                    receiver = table.Column<string>(type: "text", nullable: false),
                    number = table.Column<int>(type: "integer", nullable: false),
                    body = table.Column<string>(type: "text", nullable: false),
                    status = table.Column<string>(type: "text", nullable: false),
                    tries = table.Column<int>(type: "integer", nullable: false),
                    created_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: false),
                    due_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: false),
                    settled_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: true),
                    error = table.Column<string>(type: "text", nullable: true)
                },
                constraints: table =>
                {
                    table.PrimaryKey("pk_monitor_notice", x => x.id);
                });

            migrationBuilder.CreateTable(
                name: "monitor_turn",
                schema: "coordination",
                columns: table => new
                {
                    name = table.Column<string>(type: "text", nullable: false),
                    owner = table.Column<string>(type: "text", nullable: false),
                    until_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("pk_monitor_turn", x => x.name);
                });

            migrationBuilder.CreateIndex(
                name: "ix_monitor_matter_open",
                schema: "coordination",
                table: "monitor_matter",
                column: "topic",
                unique: true,
                filter: "ended_at IS NULL");

            migrationBuilder.CreateIndex(
                name: "ix_monitor_notice_created_at",
                schema: "coordination",
                table: "monitor_notice",
                column: "created_at");

            migrationBuilder.CreateIndex(
                name: "ix_monitor_notice_matter_id_receiver_number",
                schema: "coordination",
                table: "monitor_notice",
                columns: new[] { "matter_id", "receiver", "number" },
                unique: true);

            migrationBuilder.CreateIndex(
                name: "ix_monitor_notice_waiting",
                schema: "coordination",
                table: "monitor_notice",
                column: "due_at",
                filter: "status = 'waiting'");

            migrationBuilder.Sql(JournalBodiesV1.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql(JournalBodiesV1.PostgresDown);

            migrationBuilder.DropTable(
                name: "monitor_matter",
                schema: "coordination");

            migrationBuilder.DropTable(
                name: "monitor_notice",
                schema: "coordination");

            migrationBuilder.DropTable(
                name: "monitor_turn",
                schema: "coordination");
        }
    }
}
