using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>
/// Divides the requests of a frame into log entries. A frame is one gRPC message of the request stream, and an item is
/// one request or reply in a frame.
/// </summary>
internal static class FramePlanner
{
    /// <summary>
    /// The most requests in one frame. It equals the number of requests that a client session may have pending.
    /// </summary>
    public const int MaxItemsPerFrame = SessionRequestId.RequestWindowSize;

    /// <summary>Returns the error that ends the stream, or null if each item can get a reply of its own.</summary>
    public static OperationError? Validate(ExecuteRequest frame)
    {
        var items = frame.Items;
        if (items.Count > MaxItemsPerFrame)
        {
            return OperationError.Invalid(
                $"A frame has {items.Count} items. Send at most {MaxItemsPerFrame} in each ExecuteRequest message."
            );
        }

        for (var i = 0; i < items.Count; i++)
        {
            if (items[i].RequestCase == RequestItem.RequestOneofCase.None)
            {
                return OperationError.Invalid(
                    "An item has no request that this member knows. Set one field of its request, such as next."
                );
            }
        }

        return null;
    }

    /// <summary>
    /// Puts consecutive small requests into one batch, and each other request into a batch of its own. The batches keep
    /// the order of the requests.
    /// </summary>
    /// <param name="requests">Valid requests of one sender.</param>
    /// <param name="rejectsBulkData">Whether the member currently rejects messages, because disk space is low.</param>
    /// <param name="maxBatchSize">The most requests in one batch.</param>
    public static List<RequestBatch> Plan(
        ReadOnlySpan<StreamRequest> requests,
        bool rejectsBulkData,
        int maxBatchSize = BatchCommand.MaxItems
    )
    {
        List<RequestBatch> batches = [];
        while (!requests.IsEmpty)
        {
            var limit = Math.Min(maxBatchSize, requests.Length);
            var smallCount = 0;
            while (smallCount < limit && CanShareEntry(requests[smallCount].Command, rejectsBulkData))
            {
                smallCount++;
            }

            var count = Math.Max(smallCount, 1);
            batches.Add(new RequestBatch(requests[..count].ToArray()));
            requests = requests[count..];
        }

        return batches;
    }

    /// <remarks>
    /// The member never rejects a batch for low disk space, because it may hold requests for numbers. While space is
    /// low, a message is therefore submitted alone.
    /// </remarks>
    private static bool CanShareEntry(Command command, bool rejectsBulkData) =>
        command.FitsInBatch && !(rejectsBulkData && command.AddsBulkData);
}
