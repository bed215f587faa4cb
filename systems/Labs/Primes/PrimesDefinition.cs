using Ordo.CommandLine;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Primes;

/// <summary>Defines <c>ordo systems primes</c>.</summary>
internal static class PrimesDefinition
{
    public static ReferenceSystem Create() =>
        new(
            "primes",
            Document: 4,
            "A multithreaded TCP server that tests numbers for primality.",
            CreateCommands,
            PrimesDemo.RunAsync
        );

    private static IEnumerable<CliCommand> CreateCommands() =>
        [PrimeServerCommand.CreateUp(), PrimeServerCommand.CreateServer(), PrimeClientCommand.Create()];
}
