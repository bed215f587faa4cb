using System.CommandLine;
using Ordo.Chord.Core;
using Ordo.CommandLine;

namespace Ordo.Chord.Commands;

/// <summary>
/// Arguments that several verbs of the ring share, each with its limits in the line that refuses a wrong value.
/// </summary>
internal static class ChordArguments
{
    private const string LoopbackHost = "127.0.0.1";

    /// <summary>Where to listen: <c>ip:port</c>, or a port alone, which is one of this machine only.</summary>
    public static Argument<HostAndPort> CreateListenAddressArgument(string description) =>
        new("address")
        {
            Description = description,
            HelpName = "HOST:PORT",
            CustomParser = result =>
                CliOptions.ParseAddress(result, result.Tokens[0].Value, "the address", LoopbackHost),
        };

    /// <summary>Somebody's address, <c>ip:port</c>; null when none is given.</summary>
    public static Argument<HostAndPort?> CreateOptionalAddressArgument(string description) =>
        new("address")
        {
            Description = description,
            HelpName = "HOST:PORT",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result =>
                result.Tokens.Count == 0
                    ? null
                    : CliOptions.ParseAddress(result, result.Tokens[0].Value, "the address"),
        };

    /// <summary>One or two addresses, <c>ip:port</c>.</summary>
    public static Argument<IReadOnlyList<HostAndPort>> CreateAddressListArgument(string description) =>
        new("addresses")
        {
            Description = description,
            HelpName = "[REGISTRY] HOST:PORT",
            Arity = new ArgumentArity(1, 2),
            CustomParser = result =>
                [
                    .. result
                        .Tokens.Select(token =>
                            CliOptions.ParseAddress(result, token.Value, "the address", LoopbackHost)
                        )
                        .OfType<HostAndPort>(),
                ],
        };

    public static Argument<int> CreateIdBitsArgument() =>
        CliOptions.IntegerArgument("M", "How many bits an id has: the ring has 2^M places.", 1, IdSpace.MaxLegacyBits);
}
