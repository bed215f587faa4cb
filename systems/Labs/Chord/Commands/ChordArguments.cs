using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Labs.Chord.Commands;

/// <summary>Creates the arguments that several Chord commands share.</summary>
internal static class ChordArguments
{
    private const string LoopbackHost = "127.0.0.1";

    /// <summary>Creates an argument for a listen address. A port without a host uses the loopback address.</summary>
    public static Argument<HostAndPort> CreateListenAddressArgument(string description) =>
        new("address")
        {
            Description = description,
            HelpName = "HOST:PORT",
            CustomParser = result =>
                CliOptions.ParseAddress(result, result.Tokens[0].Value, "the address", LoopbackHost),
        };

    /// <summary>Creates an argument for a peer's address. The value is null if the user omits the argument.</summary>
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

    /// <summary>Creates an argument for an optional registry address followed by the node's address.</summary>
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
        CliOptions.IntegerArgument("M", "The ID length M, in bits. The ring has 2^M IDs.", 1, IdSpace.MaxRegistryBits);
}
