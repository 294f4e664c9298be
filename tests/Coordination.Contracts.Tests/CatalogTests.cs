using System.Reflection;
using Coordination.Contracts.V1;

namespace Coordination.Contracts.Tests;

public sealed class CatalogTests
{
    [Fact]
    public void Every_type_that_carries_the_attribute_is_in_the_catalog()
    {
        var marked = typeof(ContractCatalog).Assembly.GetTypes().Where(type => type.GetCustomAttribute<ContractAttribute>() is not null);

        ContractCatalog.All.Select(contract => contract.Type).Distinct().ShouldBe(marked, ignoreOrder: true);
    }

    [Fact]
    public void Every_contract_is_found_by_its_id_and_its_type()
    {
        foreach (var contract in ContractCatalog.All)
        {
            ContractCatalog.Find(contract.Id).ShouldBe(contract);
            ContractCatalog.For(contract.Type).Name.ShouldBe(contract.Name);
        }

        ContractCatalog.For<SubmitRun>().Id.ShouldBe("run.submit.v1");
        ContractCatalog.Find("run.submit.v9").ShouldBeNull();
    }

    [Fact, Trait("req", "LCK-01")]
    public void A_plan_with_locks_travels_only_as_a_version_that_older_hosts_cannot_read()
    {
        var step = new PlanStep { Id = "one", AgentType = "fees" };
        SubmitRun Of(RunPlan plan) =>
            new()
            {
                RunId = Guid.NewGuid(),
                Requester = "ana",
                Plan = plan,
            };
        var plain = new RunPlan { Name = "fees", Steps = [step] };

        ContractCatalog.Of(Of(plain)).Id.ShouldBe("run.submit.v1");
        foreach (
            var plan in new[]
            {
                plain with
                {
                    Locks = ["a"],
                },
                plain with
                {
                    Steps = [step with { Locks = ["a"] }],
                },
                plain with
                {
                    Steps = [step with { Records = ["a"] }],
                },
            }
        )
        {
            var body = ContractJson.Serialize(Of(plan));
            ContractCatalog.Of(Of(plan)).Id.ShouldBe("run.submit.v2");
            ContractReader.Read("run.submit.v2", "0", body, ContractLimits.Default).Problems.ShouldBeEmpty();
            ContractReader
                .Read("run.submit.v1", "5", body, ContractLimits.Default)
                .Problems.ShouldHaveSingleItem()
                .Message.ShouldContain("Send it as run.submit.v2");
        }
    }

    [Fact]
    public void A_type_that_is_no_message_is_refused_with_the_way_to_mend_it() =>
        Should.Throw<ArgumentException>(() => ContractCatalog.For<string>()).Message.ShouldContain("a line in ContractCatalog");

    [Fact]
    public void The_closed_lists_hold_every_constant()
    {
        ReasonCode.All.ShouldBe(Constants(typeof(ReasonCode)), ignoreOrder: true);
        FailureClass.All.ShouldBe(Constants(typeof(FailureClass)), ignoreOrder: true);
    }

    internal static IReadOnlyList<string> Constants(Type type) =>
        [
            .. type.GetFields(BindingFlags.Public | BindingFlags.Static)
                .Where(field => field.IsLiteral)
                .Select(field => (string)field.GetRawConstantValue()!),
        ];
}
