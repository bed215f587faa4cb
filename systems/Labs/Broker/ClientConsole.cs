namespace Ordo.Systems.Labs.Broker;

/// <summary>Prints the client's prompt and incoming messages without mixing them on one line.</summary>
/// <param name="isTerminal">Whether the console echoes input and supports erasing a line.</param>
internal sealed class ClientConsole(TextWriter output, bool isTerminal)
{
    private const string Prompt = "> ";
    private const string EraseLineSequence = "\r\e[K";

    private bool _isPromptVisible;

    /// <summary>Prints the prompt unless it is already visible.</summary>
    public void ShowPrompt()
    {
        if (!_isPromptVisible)
        {
            _isPromptVisible = true;
            output.Write(Prompt);
            output.Flush();
        }
    }

    /// <summary>Records that the user pressed Enter, which moves a terminal's cursor to a new line.</summary>
    public void OnLineEntered()
    {
        if (isTerminal)
        {
            _isPromptVisible = false;
        }
    }

    /// <summary>Prints text on its own line, and then shows the prompt again.</summary>
    public void WriteLine(string text)
    {
        ClearPrompt();
        output.WriteLine(text);
        ShowPrompt();
    }

    /// <summary>
    /// Erases the prompt, so that the next output starts at the beginning of a line. If the console is not a terminal,
    /// a newline is printed instead.
    /// </summary>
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
