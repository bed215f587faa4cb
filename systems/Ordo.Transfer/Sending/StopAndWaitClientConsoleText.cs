namespace Ordo.Transfer.Sending;

/// <summary>
/// What the published client prints, letter by letter: people and scripts look for these lines.
/// </summary>
internal static class StopAndWaitClientConsoleText
{
    public const string ClientStartingLine = "Client starting...";

    public const string StartMessageSentLine = "Start message was sent to the server";

    /// <summary>The server has answered.</summary>
    public const string SendingFileLine = "Sending the file now... ";

    /// <summary>No answer came in time.</summary>
    public const string TimeoutRetryingLine = "Timeout happend. I will retry to connect again...";

    /// <summary>No answer came five times.</summary>
    public const string RetriesExhaustedLine = "Server is malfunctioning, this program will be terminated.";

    /// <summary>The server has all of it.</summary>
    public const string TransferCompleteLine = "File transmitted successfuly";
}
