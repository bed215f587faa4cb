namespace Ordo.Workers.Core.Lines;

/// <summary>What a line of the client of gRPC asks for.</summary>
internal abstract record PromptCommand
{
    private PromptCommand() { }

    public sealed record Empty : PromptCommand;

    /// <summary>A text backwards.</summary>
    public sealed record Reverse(string Text) : PromptCommand;

    /// <summary>The parts of a text between blanks.</summary>
    public sealed record Split(string Text) : PromptCommand;

    /// <summary>Which of these numbers are prime?</summary>
    public sealed record IsPrime(IReadOnlyList<int> Numbers) : PromptCommand;

    /// <summary>The end.</summary>
    public sealed record Exit : PromptCommand;

    /// <summary>Something else, with what to type instead.</summary>
    public sealed record Invalid(string ErrorMessage) : PromptCommand;
}
