namespace Ordo.Systems.Labs.Text.Core;

/// <summary>A parsed input line of the interactive gRPC client.</summary>
internal abstract record PromptCommand
{
    private PromptCommand() { }

    public sealed record Empty : PromptCommand;

    public sealed record Reverse(string Text) : PromptCommand;

    /// <summary>Splits a text at each space.</summary>
    public sealed record Split(string Text) : PromptCommand;

    public sealed record IsPrime(IReadOnlyList<int> Numbers) : PromptCommand;

    public sealed record Exit : PromptCommand;

    public sealed record Invalid(string ErrorMessage) : PromptCommand;
}
