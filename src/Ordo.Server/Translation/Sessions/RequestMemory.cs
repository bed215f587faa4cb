using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.FlowControl;

/// <summary>Estimates how much memory a request holds until its reply has been sent.</summary>
internal static class RequestMemory
{
    /// <summary>A request or reply exists as received or sent bytes, as objects, and in the log or the state.</summary>
    public const int CopiesPerMessage = 3;

    /// <summary>The memory of a command with a name and a key, or of a reply with an error message.</summary>
    public const int BytesPerItem = 1024;

    /// <summary>The memory of the longest formatted number, as a string and on the wire.</summary>
    private const int BytesPerNumber = 400;

    private const int MessageObjectBytes = 320;
    private const int HeaderObjectBytes = 200;

    public static long EstimateBytes(RequestItem item, Command command) =>
        item switch
        {
            { Next: { HasDate: true } next } => BytesPerItem
                + (BytesPerNumber * Math.Min(next.Count, RegisterCommand.MaxNumbersPerCommand)),
            { NextGroup: { } group } => BytesPerItem
                * Math.Clamp(group.Requests.Count, 1, NextGroupCommand.MaxRequests),
            { Publish: { } publish } => BytesPerItem
                + (CopiesPerMessage * command.PayloadSizeBytes)
                + EstimateObjectBytes(publish),
            _ => BytesPerItem + (CopiesPerMessage * command.PayloadSizeBytes),
        };

    /// <summary>Returns how much memory messages hold besides their data and the text of headers.</summary>
    private static long EstimateObjectBytes(PublishRequest request)
    {
        long bytes = 0;
        for (var i = 0; i < request.Messages.Count; i++)
        {
            var message = request.Messages[i];
            bytes += MessageObjectBytes + (CopiesPerMessage * message.ContentType.Length);
            bytes += (long)HeaderObjectBytes * message.Headers.Count;
        }

        return bytes;
    }
}
