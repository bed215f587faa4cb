namespace Ordo.Transfer.Sending;

/// <summary>
/// The exact output of the original lab's client, including its misspellings. Scripts depend on these lines.
/// </summary>
internal static class StopAndWaitClientConsoleText
{
    public const string ClientStartingLine = "Client starting...";

    public const string StartMessageSentLine = "Start message was sent to the server";

    public const string SendingFileLine = "Sending the file now... ";

    public const string TimeoutRetryingLine = "Timeout happend. I will retry to connect again...";

    public const string RetriesExhaustedLine = "Server is malfunctioning, this program will be terminated.";

    public const string TransferCompleteLine = "File transmitted successfuly";
}
