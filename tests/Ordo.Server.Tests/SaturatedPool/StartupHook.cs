using Ordo.Server.Tests.SaturatedPool;

/// <summary>Runs one of the <see cref="SaturatedPoolScenarios"/> in place of the test runner.</summary>
/// <remarks>The runtime calls this class before Main if DOTNET_STARTUP_HOOKS names this assembly.</remarks>
#pragma warning disable MA0047 // The runtime looks for the class outside of any namespace.
internal static class StartupHook
#pragma warning restore MA0047
{
    public static void Initialize()
    {
        var arguments = Environment.GetCommandLineArgs();
        var scenarios = new SaturatedPoolScenarios(endpoint: arguments[2]);
        typeof(SaturatedPoolScenarios).GetMethod(arguments[1])!.Invoke(scenarios, parameters: null);
        Environment.Exit(0);
    }
}
