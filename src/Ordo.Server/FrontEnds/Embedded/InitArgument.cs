using Microsoft.Extensions.Configuration;
using Ordo.Primitives;
using Ordo.Server.Options;

namespace Ordo.Server.Embedded;

/// <summary>The command-line argument that makes an application initialize its member and exit.</summary>
/// <remarks>It is not a setting, so that it cannot be left in a file or an environment variable.</remarks>
internal static class InitArgument
{
    public const string Name = $"--{Key}";

    private const string Key = "ordo-init";

    public static bool IsPresent => Environment.GetCommandLineArgs().Contains(Name, StringComparer.Ordinal);

    /// <summary>Runs the initialization, prints its result, and ends the process.</summary>
    /// <remarks>
    /// A hosted service has no other way to end an application successfully before the remaining services start. This
    /// method blocks, because a host with <c>ServicesStartConcurrently</c> would call them during an await.
    /// </remarks>
    /// <param name="configuration">The application's configuration.</param>
    /// <param name="initialize">Initializes the member, and returns the path of its data directory.</param>
    public static void RunAndExit(IConfiguration configuration, Func<Task<string>> initialize)
    {
        // The result goes to the console, because a logger can lose its last messages when the process exits.
        try
        {
            ThrowIfNextArgumentIsLost(configuration);
            var directory = Task.Run(initialize).GetAwaiter().GetResult();
            Console.WriteLine($"Initialized the Ordo member in {directory}. Start the application without {Name}.");
            Environment.Exit(0);
        }
        catch (Exception failure) when (failure is ServerStartException or ConfigurationException)
        {
            Console.Error.WriteLine(LineSanitizer.Sanitize(failure.Message));
            Environment.Exit(1);
        }
    }

    /// <summary>The lost argument could be the one that selects the data directory.</summary>
    private static void ThrowIfNextArgumentIsLost(IConfiguration configuration)
    {
        if (configuration[Key] is not null)
        {
            throw new ServerStartException(
                $"Nothing was initialized, because .NET reads the argument after {Name} as its value. "
                    + $"Pass {Name} as the last argument."
            );
        }
    }
}
