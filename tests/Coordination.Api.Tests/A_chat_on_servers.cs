using Coordination.Hosting;
using Coordination.Persistence;
using Microsoft.Extensions.DependencyInjection;

namespace Coordination.Api.Tests;

/// <summary>Repeats on PostgreSQL and RabbitMQ the tests whose routes have statements of their own.</summary>
[Trait("needs", "servers")]
public sealed class A_chat_on_servers(A_chat_on_servers.Servers desk, ChatPage page, A_shop_s_chat.SecondTab second)
    : IClassFixture<A_chat_on_servers.Servers>,
        IClassFixture<ChatPage>,
        IClassFixture<A_shop_s_chat.SecondTab>
{
    private readonly A_shop_s_chat chat = new(desk, page, second);

    [Fact]
    public Task Streams_its_parts() => chat.Streams_what_its_entry_lists_and_has_the_same_after_a_reload();

    [Fact]
    public Task Stores_its_answers() => chat.Shows_a_second_tab_the_answer_that_has_counted();

    [Fact]
    public Task Is_listed() => chat.Lists_only_the_caller_s_chats();

    [Fact]
    public Task Is_edited() => chat.Regenerates_and_edits_without_the_history_and_the_state_of_the_dropped_turns();

    [Fact]
    public Task Keeps_a_turn_whose_child_run_has_acted() => chat.Keeps_a_turn_that_has_acted_or_is_open(">pay", "has acted");

    [Fact]
    public Task Keeps_its_turns_after_a_refused_edit() => chat.Keeps_its_turns_if_an_edit_is_refused_at_an_admission_limit();

    [Fact]
    public Task Keeps_its_turns_after_a_rejected_edit() =>
        chat.Keeps_its_turns_history_and_state_if_a_host_rejects_their_replacement("edit");

    [Fact]
    public Task Keeps_every_message() => new Any_turn_of_a_chat(desk).Gives_the_model_the_message_that_the_page_shows_however_it_ends();

    [Theory, InlineData("run"), InlineData("turn"), InlineData("message")]
    public Task Takes_both_spellings_of_a_key(string route) =>
        new Any_spelling_of_a_key(desk).Creates_one_thing_if_both_arrive_at_once(route);

    [Fact]
    public Task Lists_its_A2A_tasks() => new A_general_A2A_client(desk).Lists_its_tasks_by_state_and_page_as_in_section_3_1_4();

    [Fact]
    public Task Stores_its_idempotency_keys() =>
        new The_edges_of_a_request(desk).A_key_identifies_a_turn_and_keeps_a_repeated_deletion_from_a_new_conversation();

    public class Servers : ChatApplication
    {
        private (string Broker, string Database) servers;

        public string ConnectionString => servers.Database;

        public override async ValueTask InitializeAsync()
        {
            var token = TestContext.Current.CancellationToken;
            servers = (
                (await (await TestServers.Rabbit(token)).NewVirtualHostAsync(token)).AbsoluteUri,
                await (await TestServers.Postgres(token)).NewInstallationAsync(token)
            );
            await base.InitializeAsync();
        }

        protected override void ChooseStore(CoordinationOptions coordination) => (coordination.Broker, coordination.Database) = servers;

        protected override async Task StartAsync(CancellationToken cancellationToken)
        {
            await App.Services.GetRequiredService<SchemaMigrator>().MigrateAsync(progress: null, cancellationToken);
            await base.StartAsync(cancellationToken);
        }
    }
}
