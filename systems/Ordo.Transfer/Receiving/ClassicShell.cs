using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Classic;
using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>
/// Does what the machine of the classic protocol wants, on the port, in the directory and on the console.
/// </summary>
/// <remarks>It belongs to the loop, as the machine does.</remarks>
internal sealed class ClassicShell : IClassicEffects, IDisposable
{
    /// <summary>Strangers are told about at most this often: any number of datagrams may come from them.</summary>
    private static readonly TimeSpan StrangerGap = TimeSpan.FromSeconds(1);

    /// <summary>An empty file needs one datagram: faster than this they are no files of clients.</summary>
    private static readonly TimeSpan EmptyGap = TimeSpan.FromMilliseconds(100);

    /// <summary>So much room is set aside at a time.</summary>
    private const long ReserveStep = 1 << 20;

    private readonly UdpPort _port;
    private readonly Inbox _inbox;
    private readonly FileWriter _writer;
    private readonly IReceiverLines _lines;
    private readonly bool _offersFast;
    private readonly Dictionary<long, Taken> _files = [];
    private readonly RecentRefusals _refusals = new();
    private Instant _nextStranger = Instant.Never;
    private Instant _nextEmpty = Instant.Never;

    public ClassicShell(UdpPort port, Inbox inbox, IReceiverLines lines, ClassicReceiverOptions options)
    {
        (_port, _inbox, _lines, _offersFast) = (port, inbox, lines, options.OffersFast);
        _writer = new FileWriter(inbox, port.Wake);
        Machine = new ClassicReceiver(options, this);
    }

    public ClassicReceiver Machine { get; }

    public void TakeAnswers(Instant now)
    {
        while (_writer.TryTakeAnswer(out var answer))
        {
            if (!_files.Remove(answer.Session, out var file))
            {
                continue; // Given up meanwhile.
            }

            _inbox.Release(file.Reserved);
            if (answer.Name is { } name)
            {
                _lines.Completed(file.From, file.Name, name, file.Size, isFast: false);
                Machine.Stored(now, answer.Session);
            }
            else
            {
                _lines.GivenUp(FileEnd.Failed, file.From, file.Name, file.Size, answer.Problem!.TrimEnd('.'));
                Machine.StoreFailed(answer.Session);
            }
        }
    }

    /// <summary>
    /// Has leftovers of broken transfers in both modes removed, by the thread that writes files, since it takes a
    /// while.
    /// </summary>
    public void RemoveLeftovers() => _writer.RemoveLeftovers();

    public void Send(Peer to, ReadOnlySpan<byte> datagram) => datagram.CopyTo(_port.Take(datagram.Length, to));

    public bool TryBegin(long session, Peer from, ClassicStart start)
    {
        if (
            !SafeName.TryTakeLast(start.Name, out var name, out var problem, _inbox.TakesHidden)
            || !_inbox.TryReserve(start.TotalSize, out problem)
        )
        {
            // A sender that goes on in the fast mode hears it there, and so does whoever reads these lines.
            if ((!start.IsMarked || !_offersFast) && _refusals.IsNew(LoopClock.Now, from, start))
            {
                _lines.GivenUp(FileEnd.Refused, from, start.Name, start.TotalSize, problem);
            }

            return false;
        }

        // There is room now; it is set aside as bytes come, since a start costs nothing, and anybody can forge it.
        _inbox.Release(start.TotalSize);
        if ((start.TotalSize == 0 && LoopClock.Now < _nextEmpty) || !_writer.TryBegin(session, name))
        {
            return false; // The client repeats its start.
        }

        _nextEmpty = start.TotalSize == 0 ? LoopClock.Now + EmptyGap : _nextEmpty;
        _files.Add(session, new Taken(from, name, start.TotalSize));
        return true;
    }

    public bool TryStore(long session, ReadOnlySpan<byte> bytes)
    {
        var file = _files[session];
        if (file.Reserved < bytes.Length)
        {
            var more = Math.Min(ReserveStep, file.Size - file.Stored) - file.Reserved;
            if (!_inbox.TryReserve(more, out var problem))
            {
                TellNowAndThen($"'{file.Name}' from {Text(file.From)} stands still: {problem}.");
                return false;
            }

            file.Reserved += more;
        }

        if (!_writer.TryWrite(session, bytes))
        {
            return false;
        }

        file.Reserved -= bytes.Length;
        file.Stored += bytes.Length;
        _inbox.Release(bytes.Length);
        return true;
    }

    public void Finish(long session) => _writer.Finish(session, _files[session].Name);

    public void Drop(long session)
    {
        if (_files.Remove(session, out var file))
        {
            _inbox.Release(file.Reserved);
            _writer.Drop(session);
        }
    }

    public void Tell(ClassicEvent happened, Peer from, ClassicStart start, long received) =>
        _lines.Happened(happened, from, start, received);

    public void TellFull(Peer from) =>
        TellNowAndThen(
            $"{Text(from)} begins a file while as many are taken as --max-sessions allows; it is not answered."
        );

    public void TellStranger(Peer from) =>
        TellNowAndThen($"data came from {Text(from)}, who has begun no file; it is ignored.");

    public void Dispose() => _writer.Dispose();

    private void TellNowAndThen(string line)
    {
        var now = LoopClock.Now;
        if (now >= _nextStranger)
        {
            _nextStranger = now + StrangerGap;
            _lines.Trouble(line);
        }
    }

    private static string Text(Peer peer) => $"{peer.ToText()}:{peer.Port}";

    /// <summary>A file that was taken on.</summary>
    private sealed record Taken(Peer From, string Name, long Size)
    {
        /// <summary>How many bytes of the disk are still set aside for it.</summary>
        public long Reserved { get; set; }

        public long Stored { get; set; }
    }
}
