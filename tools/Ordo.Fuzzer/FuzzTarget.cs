using System.Diagnostics.CodeAnalysis;
using Ordo.Fuzzer.Targets;

namespace Ordo.Fuzzer;

/// <summary>Passes arbitrary bytes to a part of Ordo, and checks what must hold for every input.</summary>
/// <remarks>
/// Constructors and field initializers must not call Ordo. Instrumented code crashes if it runs before SharpFuzz has
/// attached to AFL++.
/// </remarks>
internal abstract class FuzzTarget(string name)
{
    public static IReadOnlyList<FuzzTarget> All { get; } =
    [
        new CommandTarget(),
        new StateMachineTarget(),
        new SnapshotTarget(),
        new PeerMessageTarget(),
        new NumberFormatTarget(),
    ];

    public string Name { get; } = name;

    public static FuzzTarget Get(string name) => All.Single(target => target.Name == name);

    /// <summary>Runs one input. Any exception that leaves this method is a finding.</summary>
    /// <returns>Whether Ordo accepted the input as well-formed.</returns>
    public abstract bool Run(byte[] input);

    /// <summary>Creates well-formed inputs in the current format, from which the fuzzer starts.</summary>
    public abstract IEnumerable<byte[]> CreateSeeds();

    /// <summary>Runs one input, and returns the exception that it causes, or null.</summary>
    public Exception? FindFailure(byte[] input)
    {
        try
        {
            Run(input);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    protected static void Check([DoesNotReturnIf(false)] bool condition, string violation)
    {
        if (!condition)
        {
            throw new InvalidOperationException(violation);
        }
    }
}
