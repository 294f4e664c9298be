using System.Globalization;
using System.Runtime.CompilerServices;

namespace Coordination.Tests;

/// <summary>Gives every test program a culture with a decimal comma, however the program is started. Libraries' messages stay in English.</summary>
file static class TestCulture
{
    [ModuleInitializer]
    internal static void Apply()
    {
        // A test may start a second process without ICU, which has only the invariant culture.
        if (Environment.GetEnvironmentVariable("DOTNET_SYSTEM_GLOBALIZATION_INVARIANT") is "1" or "true")
            return;
        CultureInfo.DefaultThreadCurrentCulture = CultureInfo.GetCultureInfo("de-DE");
        CultureInfo.DefaultThreadCurrentUICulture = CultureInfo.InvariantCulture;
    }
}
