using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>The frame that a lane fills again and again, so that sending allocates nothing.</summary>
internal sealed class FrameWriter
{
    private const int FullBytes = 512 * 1024; // Of messages: half of what members take in one frame. A longer message travels alone.

    /// <summary>
    /// Stands beside what older members do not see: they would give ids of a sequence, and refuse this count.
    /// </summary>
    private const uint NoCount = uint.MaxValue;

    private readonly List<NextItem> _items = [];
    private int _bytes;

    public NextFrame Frame { get; } = new();

    /// <summary>Whether there is room for what a request brings along; there always is for the first one.</summary>
    public bool HasRoomFor(PendingNext request) =>
        request.Messages is not { } messages
        || messages is Issue
        || _bytes == 0
        || _bytes + messages.CalculateSize() <= FullBytes;

    public void Begin(ulong session, ulong lowestAwaited)
    {
        Frame.Items.Clear();
        Frame.SessionId = session;
        Frame.LowestAwaited = lowestAwaited;
        _bytes = 0;
    }

    public void Add(PendingNext request)
    {
        var at = Frame.Items.Count;
        if (at == _items.Count)
        {
            _items.Add(new NextItem());
        }

        var item = _items[at];
        item.Number = request.Number;
        item.Name = request.Name;
        item.Count =
            request.Messages is not null ? NoCount
            : request.Count == 1 ? 0
            : (uint)request.Count;
        item.MustExist = request.MustExist;
        item.Key = request.Key ?? "";
        item.TraceParent = request.TraceParent ?? "";
        item.ClearWhat();
        if (request.Messages is Protocol.V1.NewMessage message)
        {
            item.Message = message;
        }
        else if (request.Messages is Publication publication)
        {
            item.Publication = publication;
        }
        else if (request.Messages is Issue issue)
        {
            item.Issue = issue;
        }

        _bytes += request.Messages is null or Issue ? 0 : request.Messages.CalculateSize();
        Frame.Items.Add(item);
    }
}
