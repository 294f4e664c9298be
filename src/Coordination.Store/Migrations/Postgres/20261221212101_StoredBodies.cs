using System;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Persistence.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresMessagingDbContext))]
    [Migration("20261221212101_StoredBodies")]
    public class StoredBodies : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.CreateTable(
                name: "stored_body",
                schema: "coordination",
                columns: table => new
                {
                    run_id = table.Column<Guid>(type: "uuid", nullable: false),
                    hash = table.Column<string>(type: "character varying(64)", maxLength: 64, nullable: false),
                    piece = table.Column<int>(type: "integer", nullable: false),
                    bytes = table.Column<byte[]>(type: "bytea", nullable: false),
                    is_payload = table.Column<bool>(type: "boolean", nullable: false),
                    stored_at = table.Column<DateTimeOffset>(type: "timestamp with time zone", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("pk_stored_body", x => new { x.run_id, x.hash, x.piece });
                });

            migrationBuilder.CreateIndex(
                name: "ix_stored_body_stored_at",
                schema: "coordination",
                table: "stored_body",
                column: "stored_at",
                filter: "piece = 0");

            migrationBuilder.Sql(BodyViewsV1.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql(BodyViewsV1.PostgresDown);

            migrationBuilder.DropTable(
                name: "stored_body",
                schema: "coordination");
        }
    }
}
