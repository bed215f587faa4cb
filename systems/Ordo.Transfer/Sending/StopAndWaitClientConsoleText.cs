namespace Ordo.Transfer.Sending;

/// <summary>
/// The lines that the sender prints for stop-and-wait transfers. The protocol comes from a university course project.
/// The lines copy the output of that project's client, including its misspellings, because scripts depend on the exact
/// text.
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
