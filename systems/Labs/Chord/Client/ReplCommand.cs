namespace Ordo.Systems.Labs.Chord.Client;

/// <summary>A parsed command of the interactive client.</summary>
internal abstract record ReplCommand
{
    private ReplCommand() { }

    public sealed record Empty : ReplCommand;

    /// <summary>Replaces the current connection with one to the given address.</summary>
    public sealed record Connect(string Address) : ReplCommand;

    /// <summary>Lists the nodes of a registry, or the fingers of a node.</summary>
    public sealed record GetInfo : ReplCommand;

    public sealed record Save(string Key, string Text) : ReplCommand;

    public sealed record Find(string Key) : ReplCommand;

    public sealed record Remove(string Key) : ReplCommand;

    public sealed record Quit : ReplCommand;

    /// <summary>A line that could not be parsed, with a hint about the correct syntax.</summary>
    public sealed record Invalid(string UsageHint) : ReplCommand;
}
