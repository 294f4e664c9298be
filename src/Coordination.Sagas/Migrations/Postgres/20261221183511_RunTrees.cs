using System;
using Coordination.Sagas.Runs;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

#nullable disable

namespace Coordination.Sagas.Migrations.Postgres
{
    /// <inheritdoc />
    [DbContext(typeof(PostgresRunsDbContext))]
    [Migration("20261221183511_RunTrees")]
    public class RunTrees : Migration
    {
        /// <inheritdoc />
        protected override void Up(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.AddColumn<string>(
                name: "parent_call",
                schema: "coordination",
                table: "run",
                type: "text",
                nullable: true);

            migrationBuilder.AddColumn<Guid>(
                name: "parent_run_id",
                schema: "coordination",
                table: "run",
                type: "uuid",
                nullable: true);

            migrationBuilder.AddColumn<string>(
                name: "parent_step_id",
                schema: "coordination",
                table: "run",
                type: "text",
                nullable: true);

            migrationBuilder.CreateTable(
                name: "run_child",
                schema: "coordination",
                columns: table => new
                {
                    run_id = table.Column<Guid>(type: "uuid", nullable: false),
                    parent_run_id = table.Column<Guid>(type: "uuid", nullable: false),
                    root_run_id = table.Column<Guid>(type: "uuid", nullable: false),
                    depth = table.Column<int>(type: "integer", nullable: false)
                },
                constraints: table =>
                {
                    table.PrimaryKey("pk_run_child", x => x.run_id);
                });

            migrationBuilder.CreateIndex(
                name: "ix_run_child_parent_run_id",
                schema: "coordination",
                table: "run_child",
                column: "parent_run_id");

            migrationBuilder.CreateIndex(
                name: "ix_run_child_root_run_id",
                schema: "coordination",
                table: "run_child",
                column: "root_run_id");

            migrationBuilder.Sql(RunTreesV1.Postgres);
        }

        /// <inheritdoc />
        protected override void Down(MigrationBuilder migrationBuilder)
        {
            migrationBuilder.Sql("DROP VIEW coordination.coord_v1_children;");
            migrationBuilder.DropTable(
                name: "run_child",
                schema: "coordination");

            migrationBuilder.DropColumn(
                name: "parent_call",
                schema: "coordination",
                table: "run");

            migrationBuilder.DropColumn(
                name: "parent_run_id",
                schema: "coordination",
                table: "run");

            migrationBuilder.DropColumn(
                name: "parent_step_id",
                schema: "coordination",
                table: "run");
        }
    }
}
