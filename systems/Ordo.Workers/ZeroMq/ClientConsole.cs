namespace Ordo.Workers.ZeroMq;

/// <summary>What the user of a client sees: a prompt, and whatever comes while it stands there.</summary>
/// <param name="isTerminal">Whether a line can be wiped, and what is typed is seen.</param>
internal sealed class ClientConsole(TextWriter output, bool isTerminal)
{
    private const string Prompt = "> ";
    private const string EraseLineSequence = "\r\e[K";

    private bool _isPromptVisible;

    /// <summary>Shows the prompt, unless it stands there already.</summary>
    public void ShowPrompt()
    {
        if (!_isPromptVisible)
        {
            _isPromptVisible = true;
            output.Write(Prompt);
            output.Flush();
        }
    }

    /// <summary>The user ended the line; in a terminal that is seen.</summary>
    public void OnLineEntered()
    {
        if (isTerminal)
        {
            _isPromptVisible = false;
        }
    }

    /// <summary>Shows a text on a line of its own, and the prompt again.</summary>
    public void WriteLine(string text)
    {
        ClearPrompt();
        output.WriteLine(text);
        ShowPrompt();
    }

    /// <summary>Leaves the cursor at the beginning of a line.</summary>
    public void ClearPrompt()
    {
        if (_isPromptVisible)
        {
            _isPromptVisible = false;
            output.Write(isTerminal ? EraseLineSequence : "\n");
            output.Flush();
        }
    }
}
