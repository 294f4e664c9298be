using Claims.Contracts;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Claims.Payments;

public static class PaymentsServices
{
    /// <summary>Adds the team's agents and its database. Your own <see cref="IBank"/> replaces the stand-in.</summary>
    public static IServiceCollection AddPayments(this IServiceCollection services, Action<DbContextOptionsBuilder> ledger)
    {
        services.TryAddSingleton<IBank, LoggedBank>();
        services.AddDbContext<LedgerDb>(ledger);
        return services.AddAgent<Payer>(Agents.Payer).AddAgent<Ledger>(Agents.Ledger);
    }
}
