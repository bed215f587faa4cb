namespace Ordo.Chord.Client;

/// <summary>What a line of the interactive client asks for.</summary>
internal abstract record ReplCommand
{
    private ReplCommand() { }

    public sealed record Empty : ReplCommand;

    /// <summary>From now on, talk to whoever is at this address.</summary>
    public sealed record Connect(string Address) : ReplCommand;

    /// <summary>All nodes of a registry, or the fingers of a node.</summary>
    public sealed record GetInfo : ReplCommand;

    /// <summary>Keep a text under a key.</summary>
    public sealed record Save(string Key, string Text) : ReplCommand;

    public sealed record Find(string Key) : ReplCommand;

    public sealed record Remove(string Key) : ReplCommand;

    /// <summary>The end.</summary>
    public sealed record Quit : ReplCommand;

    /// <summary>Something else, with what to type instead.</summary>
    public sealed record Invalid(string UsageHint) : ReplCommand;
}
