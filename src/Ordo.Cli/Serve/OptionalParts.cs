using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Options;

namespace Ordo.Cli;

/// <summary>Lists the optional parts of a member that the executable contains.</summary>
internal static class OptionalParts
{
    /// <summary>Returns the validated options of the chosen member, with all optional parts available.</summary>
    /// <exception cref="ConfigurationException">No member was specified, or settings contradict each other.</exception>
    public static OrdoMemberOptions ToOptionsWithAllParts(this ServerConfiguration configuration)
    {
        var options = configuration.ToOptions();
        options.AddEtcdBackend();
        options.AddZooKeeperFrontEnd();
        return options;
    }
}
