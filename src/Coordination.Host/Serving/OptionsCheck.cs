using Microsoft.Extensions.Options;

namespace Coordination.Host.Serving;

internal static class OptionsCheck
{
    /// <summary>Runs the validation that the host would run only when it starts.</summary>
    public static async Task ValidateOptionsAsync(this IHost host, CancellationToken cancellationToken)
    {
        foreach (var validator in host.Services.GetServices<IAsyncStartupValidator>())
            await validator.ValidateAsync(cancellationToken);
    }
}
