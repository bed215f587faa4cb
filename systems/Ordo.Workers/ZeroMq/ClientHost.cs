using Ordo.Primitives;
using Ordo.Workers.Core.Broker;

namespace Ordo.Workers.ZeroMq;

/// <summary>
/// A client: sends each typed line once the one before is acknowledged, and shows what comes meanwhile.
/// </summary>
/// <remarks>
/// It speaks as a REQ socket does that numbers its requests (ZMQ_REQ_CORRELATE). A line whose connection broke is sent
/// again over the next one, so it may be shown twice; one that is only slow is not.
/// </remarks>
internal sealed class ClientHost : IDisposable
{
    /// <summary>How long a subscription may take to arrive. ZeroMQ does not confirm it.</summary>
    private static readonly TimeSpan SubscriptionWait = TimeSpan.FromMilliseconds(300);

    /// <summary>How long texts may still come after the input's end and the last acknowledgement.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a silent broker is waited for after the input's end: a restart takes a second or two.
    /// </summary>
    private static readonly TimeSpan LastPatience = TimeSpan.FromSeconds(10);

    private readonly ZmqLoop _loop;
    private readonly ClientConsole _console;
    private readonly Action<string> _tell;
    private readonly ZmqConnection _texts;
    private readonly ZmqConnection _lines;
    private readonly InputLines _typed;
    private byte[]? _line; // What is not acknowledged yet.
    private Instant? _sentOver;
    private long _number;
    private long _seen;
    private Instant _lastEvent;
    private bool _isAtEnd;

    /// <summary>Connects to a broker, or waits for one.</summary>
    /// <param name="inputs">The endpoint that takes lines.</param>
    /// <param name="outputs">The endpoint that publishes texts.</param>
    public ClientHost(
        string inputs,
        string outputs,
        TextReader input,
        ClientConsole console,
        Action<string> tell,
        TimeProvider time
    )
    {
        (_console, _tell) = (console, tell);
        _loop = new ZmqLoop(time);
        _texts = new ZmqConnection(_loop, outputs, NewTexts, Show, Tell);
        _lines = new ZmqConnection(_loop, inputs, NewLines, TakeReply, Tell);
        _typed = new InputLines(input, _loop.Wake);
    }

    /// <summary>Whether it was ended by <see cref="Stop"/>.</summary>
    public bool IsStopped { get; private set; }

    /// <summary>Whether something that was typed was not sent, or not acknowledged.</summary>
    public bool HasFailed { get; private set; }

    private Instant EndsAt =>
        _isAtEnd ? _lastEvent + (_line is null && _typed.IsEmpty ? Quiet : LastPatience) : Instant.Forever;

    /// <summary>When what waits is to be sent; never, while its socket is to say when there is room.</summary>
    private Instant SendsAt =>
        (_line is null && _typed.IsEmpty) || _lines.Source.WantsToSend ? Instant.Forever : ReadyAt() ?? Instant.Forever;

    /// <summary>Runs until <see cref="Stop"/>, or until the input has ended and all is said.</summary>
    public void Run()
    {
        _console.Ask();
        _loop.Run(Turn, () => Instant.Min(Instant.Min(_texts.Due, _lines.Due), Instant.Min(EndsAt, SendsAt)));
        _console.End();
    }

    /// <summary>Ends it soon. Any thread may.</summary>
    public void Stop()
    {
        IsStopped = true;
        _loop.Stop();
    }

    public void Dispose()
    {
        _lines.Dispose();
        _texts.Dispose();
        _loop.Dispose();
    }

    private ZmqSocket NewTexts()
    {
        var socket = new ZmqSocket(_loop.Context, ZmqSocketKind.Subscribe);
        socket.Subscribe([]);
        return socket;
    }

    private ZmqSocket NewLines()
    {
        var socket = new ZmqSocket(_loop.Context, ZmqSocketKind.Dealer);
        socket.Set(ZmqOption.Immediate, 1); // What a broken connection took along is known, and sent again.
        return socket;
    }

    /// <summary>
    /// When the next line may be sent, or the last one again; null while a connection or an acknowledgement is missing.
    /// </summary>
    private Instant? ReadyAt() =>
        _lines.UpSince is { } up && up != _sentOver ? _texts.UpSince + SubscriptionWait : null;

    private void Turn()
    {
        _texts.Tick();
        _lines.Tick();
        _lines.Source.WantsToSend = false;
        if (_typed.Read != _seen)
        {
            _seen = _typed.Read;
            _console.Answered();
            _console.Ask();
        }

        if (ReadyAt() <= _loop.Now && (_line ??= NextLine()) is { } line)
        {
            // What its socket does not take at once is tried again when there is room.
            var isSent = _lines.Source.Socket.TrySend([Lines.ToBytes($"{_number}"), [], line]);
            _lines.Source.WantsToSend = !isSent;
            _sentOver = isSent ? _lines.UpSince : null;
            _lastEvent = _loop.Now;
        }

        if (_typed.IsAtEnd && !_isAtEnd)
        {
            (_isAtEnd, _lastEvent) = (true, _loop.Now);
        }

        if (_loop.Now >= EndsAt)
        {
            GiveUp();
            _loop.Stop();
        }
    }

    private void GiveUp()
    {
        if (_line is not null || !_typed.IsEmpty)
        {
            HasFailed = true;
            Tell($"no broker took all lines within {LastPatience.TotalSeconds} s after the end of the input.");
        }
    }

    private byte[]? NextLine()
    {
        while (_typed.TryTake(out var text))
        {
            var bytes = Lines.ToBytes(text);
            if (bytes.Length is > 0 and <= ZmqLimits.FrameBytes)
            {
                _number++;
                return bytes;
            }

            if (bytes.Length > 0)
            {
                HasFailed = true;
                Tell(
                    $"the line has {bytes.Length} bytes, and at most {ZmqLimits.FrameBytes} are taken; it was not sent."
                );
            }
        }

        return null;
    }

    /// <summary>The broker answered, whatever it says; an answer to an earlier line says nothing.</summary>
    private void TakeReply(byte[][] message)
    {
        if (message is [var number, [], _, ..] && number.AsSpan().SequenceEqual(Lines.ToBytes($"{_number}")))
        {
            (_line, _sentOver, _lastEvent) = (null, null, _loop.Now);
        }
    }

    private void Show(byte[][] message)
    {
        if (message is [var frame] && Lines.TryRead(frame) is { } text)
        {
            _console.Show(Lines.Shown(text));
        }
    }

    private void Tell(string line)
    {
        _console.End();
        _tell(line);
        _console.Ask();
    }
}
