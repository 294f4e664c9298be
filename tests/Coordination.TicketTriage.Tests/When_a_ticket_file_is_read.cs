using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using TicketTriage.Tickets;

namespace Coordination.TicketTriage.Tests;

public sealed class When_a_ticket_file_is_read
{
    private const string Good =
        """{"id":"T-1","customer":"a@b.example","subject":"s","body":"b","receivedAt":"2026-03-01T09:30:00Z","order":{"id":"A-1","amountCents":100,"deliveredAt":"2026-02-01T00:00:00+02:00"},"chargebacks":0}""";

    [Fact]
    public async Task A_file_above_the_limit_is_refused()
    {
        using var large = new MemoryStream(new byte[(64 << 20) + 1]);

        var refusal = await Should.ThrowAsync<InvalidDataException>(() => TicketFile.ReadAsync(large, null, CancellationToken.None));

        refusal.Message.ShouldContain("larger than the limit of 64 MB");
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    [InlineData("\r")]
    public async Task Line_ends_byte_order_mark_and_empty_lines_do_not_matter(string end)
    {
        var file = await ReadAsync("\uFEFF" + Good + end + end + Good.Replace("T-1", "T-2"));
        file.BadLines.ShouldBeEmpty();
        file.Tickets.Select(ticket => ticket.Id).ShouldBe(["T-1", "T-2"]);
        file.Tickets[0].Order!.DeliveredAt.ShouldBe(new DateTimeOffset(2026, 1, 31, 22, 0, 0, TimeSpan.Zero));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_file_in_UTF16_as_Windows_PowerShell_writes_it_is_read(bool bigEndian)
    {
        var encoding = new UnicodeEncoding(bigEndian, byteOrderMark: true);
        using var stream = new MemoryStream([
            .. encoding.Preamble,
            .. encoding.GetBytes(Good.Replace("\"s\"", "\"Grüße\"") + "\r\n" + Good.Replace("T-1", "T-2")),
        ]);

        var file = await TicketFile.ReadAsync(stream, null, TestContext.Current.CancellationToken);

        file.BadLines.ShouldBeEmpty();
        file.Tickets.Select(ticket => ticket.Subject).ShouldBe(["Grüße", "s"]);
    }

    [Fact]
    public async Task Bad_lines_are_reported_by_number_and_the_rest_is_processed()
    {
        var file = await ReadAsync(
            string.Join(
                '\n',
                Good,
                "{broken",
                Good.Replace("T-1", "T-2"),
                "[1]",
                new string('x', 200_000),
                Good,
                Good.Replace("T-1", "T-3")
            )
        );
        file.Tickets.Select(ticket => ticket.Id).ShouldBe(["T-1", "T-2", "T-3"]);
        file.BadLines.Select(line => line.Number).ShouldBe([2, 4, 5, 6]);
        file.BadLines[0].Fault.ShouldBe("the line is not JSON (near byte 2)");
        file.BadLines[1].Fault.ShouldBe("the line is not a JSON object");
        file.BadLines[2].Fault.ShouldBe("the line is longer than 65,536 bytes");
        file.BadLines[3].Fault.ShouldBe("ticket T-1 is already on line 1");
    }

    [Theory]
    [InlineData("\"customer\":\"a@b.example\",", "", "\"customer\" is missing")]
    [InlineData("\"id\":\"T-1\"", "\"id\":17", "\"id\" must be a string")]
    [InlineData("\"id\":\"T-1\"", "\"id\":\" \"", "\"id\" is empty")]
    [InlineData("2026-03-01T09:30:00Z", "yesterday", "\"receivedAt\" must be a date and time such as 2026-03-01T09:30:00Z")]
    [InlineData("\"amountCents\":100", "\"amountCents\":-1", "\"order.amountCents\" must be a whole number from 0 to 10,000,000,000")]
    [InlineData("\"amountCents\":100", "\"amountCents\":1.5", "\"order.amountCents\" must be a whole number from 0 to 10,000,000,000")]
    [InlineData("\"chargebacks\":0", "\"chargebacks\":null", "\"chargebacks\" must be a whole number from 0 to 2,147,483,647")]
    [InlineData("\"order\":{", "\"ordr\":{", "\"order\" is missing")]
    [InlineData("\"subject\":\"s\"", "\"subject\":\"\\uD800\"", "a string is not valid Unicode")]
    [InlineData("\"subject\":\"s\"", "\"subject\":\"\\u0000\"", "\"subject\" contains U+0000, which the database cannot store")]
    public async Task A_fault_names_the_member_and_what_it_should_be(string replace, string with, string fault) =>
        (await ReadAsync(Good.Replace(replace, with))).BadLines.ShouldHaveSingleItem().Fault.ShouldBe(fault);

    [Theory]
    [InlineData(false, "\n")]
    [InlineData(true, "\n")]
    [InlineData(true, "\r\n")]
    [InlineData(true, "\r")]
    public async Task A_JSON_array_gives_the_same_tickets_as_JSON_Lines(bool pretty, string end)
    {
        var lines = await File.ReadAllLinesAsync(Path.Combine(AppContext.BaseDirectory, "tickets.jsonl"));
        var array = $"[{string.Join(',', lines)}]";

        var file = await ReadAsync("\uFEFF" + (pretty ? Pretty(array) : array).ReplaceLineEndings(end) + end);

        file.BadLines.ShouldBeEmpty();
        file.Tickets.Count.ShouldBe(255);
        file.Tickets.ShouldBe((await ReadAsync(string.Join('\n', lines))).Tickets);
    }

    [Fact]
    public async Task Pretty_printed_objects_as_jq_writes_them_are_read()
    {
        var file = await ReadAsync(Pretty(Good) + "\n" + Pretty(Good.Replace("T-1", "T-2")));
        file.BadLines.ShouldBeEmpty();
        file.Tickets.Select(ticket => ticket.Id).ShouldBe(["T-1", "T-2"]);
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    [InlineData("\r")]
    public async Task A_bad_item_of_an_array_is_reported_with_the_line_where_it_begins(string end)
    {
        var array = $"[{Good},7,{Good.Replace(":100", ":99.5")},{Good},{Good.Replace("T-1", "T-2")}]";

        var file = await ReadAsync(Pretty(array).ReplaceLineEndings(end));

        file.Tickets.Select(ticket => ticket.Id).ShouldBe(["T-1", "T-2"]);
        file.BadLines.ShouldBe([
            new(15, "item 2: the item is not a JSON object"),
            new(16, "item 3: \"order.amountCents\" must be a whole number from 0 to 10,000,000,000"),
            new(29, "item 4: ticket T-1 is already on line 2"),
        ]);
    }

    [Theory]
    [InlineData("{\"id\":", "item 2: it is never closed, so the rest of the file cannot be read")]
    [InlineData("", "the array is never closed, so the file may be cut off")]
    public async Task An_array_that_breaks_off_says_where(string rest, string fault)
    {
        var file = await ReadAsync($"[\r{Good},\r{rest}");
        file.Tickets.ShouldHaveSingleItem();
        file.BadLines.ShouldBe([new(3, fault)]);
    }

    [Fact]
    public async Task An_item_that_is_not_JSON_costs_no_other_item()
    {
        var brackets = Good.Replace("T-1", "T-2").Replace("\"b\"", """ "}],\"{ \\" """);
        var file = await ReadAsync(Pretty($"[{Good},{brackets}]").Replace("\\u0022", "\\\"").Replace("\"T-1\"", "NaN"));
        file.Tickets.ShouldHaveSingleItem().Body.ShouldBe("""}],"{ \""");
        file.BadLines.ShouldBe([new(2, "item 1: the item is not JSON (near byte 11 of its line 2)")]);
    }

    [Fact]
    public async Task A_comment_or_a_Markdown_fence_around_an_array_is_a_bad_line_and_no_more()
    {
        var file = await ReadAsync($"// export, March\n```json\n{Pretty($"[{Good}]")}\n```\n");
        file.Tickets.ShouldHaveSingleItem();
        file.BadLines.Select(line => line.Number).ShouldBe([1, 2, 18]);
    }

    [Theory]
    [InlineData("[export of March]")]
    [InlineData("[1]")]
    [InlineData("{")]
    public async Task A_bad_first_line_does_not_turn_JSON_Lines_into_a_document(string first)
    {
        var file = await ReadAsync($"{first}\n{Good}");
        file.Tickets.ShouldHaveSingleItem();
        file.BadLines.ShouldHaveSingleItem().Number.ShouldBe(1);
    }

    [Theory]
    [InlineData("4990.0")]
    [InlineData("4990.000")]
    [InlineData("4.99e3")]
    [InlineData("499E+1")]
    [InlineData("\"4990\"")]
    [InlineData("\" 4990.0 \"")]
    public async Task A_whole_number_may_be_spelled_in_several_ways(string number)
    {
        var file = await ReadAsync(Good.Replace(":100", $":{number}").Replace("\"chargebacks\":0", $"\"chargebacks\":{number}"));
        var ticket = file.Tickets.ShouldHaveSingleItem();
        (ticket.Order!.AmountCents, ticket.Chargebacks).ShouldBe((4990, 4990));
    }

    [Theory]
    [InlineData("4990.5", "must be a whole number")]
    [InlineData("\"49.90\"", "must be a whole number")]
    [InlineData("4990.00000000000000000000000000000000001", "must be a whole number")]
    [InlineData("1e-40", "must be a whole number")]
    [InlineData("1e999999999999", "must be a whole number")]
    [InlineData("\"49,90\"", "must be a whole number")]
    [InlineData("\"$50\"", "must be a whole number")]
    [InlineData("\"\"", "must be a whole number")]
    [InlineData("true", "must be a whole number")]
    [InlineData("\"4,990\"", "is ambiguous: in 4,990 the separator may mark thousands or decimals")]
    [InlineData("\"5.000\"", "is ambiguous: in 5.000")]
    [InlineData("5.000", "is ambiguous: in 5.000")]
    public async Task A_fraction_of_a_cent_or_an_ambiguous_number_is_refused(string number, string cause)
    {
        var bad = (await ReadAsync("\r" + Good.Replace(":100", $":{number}"))).BadLines.ShouldHaveSingleItem();
        bad.Number.ShouldBe(2);
        bad.Fault.ShouldStartWith($"\"order.amountCents\" {cause}");
    }

    [Theory]
    [InlineData("01/03/2026")]
    [InlineData("1.3.2026 09:30")]
    [InlineData("01-03-26")]
    public async Task A_date_whose_day_could_be_its_month_is_refused(string date) =>
        (await ReadAsync(Good.Replace("2026-03-01T09:30:00Z", date)))
            .BadLines.ShouldHaveSingleItem()
            .Fault.ShouldStartWith($"\"receivedAt\" is ambiguous: in {date} the day or the month may come first");

    [Fact]
    public async Task Unknown_members_and_missing_orders_are_fine()
    {
        var ticket = (
            await ReadAsync(
                """{"id":"T","customer":"c","subject":"","body":"","receivedAt":"2026-03-01","order":null,"chargebacks":0,"vip":true}"""
            )
        ).Tickets.ShouldHaveSingleItem();
        ticket.Order.ShouldBeNull();
    }

    [Fact]
    public async Task A_data_set_keeps_equal_ids_apart()
    {
        await using var stream = new MemoryStream(Encoding.UTF8.GetBytes(Good));
        var ticket = (await TicketFile.ReadAsync(stream, "second", default)).Tickets.ShouldHaveSingleItem();
        (ticket.Id, ticket.Order!.Id).ShouldBe(("second/T-1", "A-1/second"));
    }

    [Fact]
    public void The_run_of_a_ticket_is_the_same_on_every_start()
    {
        RunIds.Of("TKT-1001").ShouldBe(RunIds.Of("TKT-1001"));
        RunIds.Of("TKT-1001").ShouldNotBe(RunIds.Of("TKT-1002"));
        RunIds.Of("TKT-1001").Version.ShouldBe(8);
        RunIds.Of("TKT-1001").Variant.ShouldBeInRange(8, 11);
    }

    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    private static string Pretty(string json) => JsonNode.Parse(json)!.ToJsonString(Indented);

    private static async Task<TicketFile> ReadAsync(string text)
    {
        await using var stream = new MemoryStream(Encoding.UTF8.GetBytes(text));
        return await TicketFile.ReadAsync(stream, null, default);
    }
}
