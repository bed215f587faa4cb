using Grpc.Core;
using Microsoft.Extensions.Logging;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>
/// The way to the cluster: one connection to one member for all that the client does, and another one when it breaks.
/// </summary>
/// <remarks>
/// Only those who need it make it connect, so that an idle client leaves a cluster that is down alone.
/// </remarks>
internal sealed partial class MemberLinks : IAsyncDisposable
{
    // Above the rest after a lost connection and the wait after a first failure.
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

    private readonly ClientSettings _settings;
    private readonly ILogger _log;
    private readonly MemberBook _book;
    private readonly HashSet<Uri> _listed;
    private readonly Lock _lock = new();
    private readonly CancellationToken _closing;
    private MemberLink? _current;
    private Task<MemberLink?>? _connecting;
    private Guid? _cluster;

    public MemberLinks(ClientSettings settings, ILogger log, CancellationToken closing)
    {
        _closing = closing;
        _settings = settings;
        _log = log;
        _cluster = settings.ClusterId;
        _book = new MemberBook(settings.Random, settings.MaxBackoff);
        _listed = [.. settings.Endpoints];
        foreach (var address in settings.Endpoints)
        {
            _book.Add(address);
        }
    }

    /// <summary>Why the last attempt failed, in one sentence for a caller who waited in vain.</summary>
    public string LastFailure { get; private set; } = "No member was asked yet.";

    public MemberLink? Current
    {
        get
        {
            lock (_lock)
            {
                return _current;
            }
        }
    }

    /// <summary>
    /// What a member said of itself whose cluster is not formed; null when the last attempt found none such.
    /// </summary>
    public DescribeReply? Unformed { get; private set; }

    /// <summary>
    /// Set once no member may be used: the members listed belong to several clusters, or to another one than named.
    /// </summary>
    public OrdoRefusedException? WrongCluster { get; private set; }

    /// <summary>
    /// Set while no member is trusted: their certificates, or what this program trusts, must change first.
    /// </summary>
    public OrdoNotDoneException? Untrusted { get; private set; }

    /// <summary>
    /// Whether a member may be tried within a moment; false when all that are known have just failed.
    /// </summary>
    public bool MayTryNow
    {
        get
        {
            lock (_lock)
            {
                return _current is not null || (_book.Choose(_settings.Now) is { } next && next.Wait < Moment);
            }
        }
    }

    /// <summary>
    /// The connection, made now if there is none; null when one attempt failed. The next attempt waits as it must.
    /// </summary>
    public ValueTask<MemberLink?> TryGetAsync()
    {
        lock (_lock)
        {
            if (_current is { } link)
            {
                return new ValueTask<MemberLink?>(link);
            }

            if (_closing.IsCancellationRequested)
            {
                return default;
            }

            if (_connecting is null or { IsCompleted: true })
            {
                _connecting = OwnContext.RunAsync(ConnectAsync);
            }

            return new ValueTask<MemberLink?>(_connecting);
        }
    }

    /// <summary>Gives up a connection that is of no use any more; who says so second changes nothing.</summary>
    public void Failed(MemberLink link, string reason)
    {
        lock (_lock)
        {
            if (_current != link)
            {
                return;
            }

            _current = null;
            _book.Lost(link.Address, _settings.Now);
            LastFailure = $"{Shown(link.Address)}: {reason}";
        }

        LogLost(Shown(link.Address), reason);
        link.Channel.Dispose();
    }

    /// <summary>Notes that a member gave somebody an outcome: its failures before are forgotten.</summary>
    public void Answered(MemberLink link)
    {
        if (link.NoteOutcome())
        {
            lock (_lock)
            {
                _book.Succeeded(link.Address);
            }
        }
    }

    /// <summary>
    /// Notes that a member answered, and did not do it; one that does nothing for anybody is left for another one.
    /// </summary>
    public void Refused(MemberLink link)
    {
        if (link.NoteRefusal(_settings.Now))
        {
            Failed(link, "it does not do what it is asked.");
        }
    }

    /// <summary>Closes the connection. One that is being made closes itself.</summary>
    public void Close()
    {
        if (TakeCurrent() is { } link)
        {
            link.Channel.Dispose();
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task<MemberLink?>? connecting;
        lock (_lock)
        {
            connecting = _connecting;
        }

        if (connecting is not null)
        {
            await connecting.ConfigureAwait(false); // It gives null when it is closed.
        }

        if (TakeCurrent() is { } link)
        {
            link.Channel.Dispose();
        }
    }

    private MemberLink? TakeCurrent()
    {
        lock (_lock) // A connection that is made at this moment is either seen here, or sees that the client is closed.
        {
            var link = _current;
            _current = null;
            return link;
        }
    }

    private async Task<MemberLink?> ConnectAsync()
    {
        (Uri Address, TimeSpan Wait)? choice;
        lock (_lock)
        {
            choice = _book.Choose(_settings.Now);
        }

        if (choice is not { } next)
        {
            return null;
        }

        try
        {
            if (next.Wait > TimeSpan.Zero)
            {
                await Task.Delay(next.Wait, _settings.Clock, _closing).ConfigureAwait(false);
            }

            return await ConnectToAsync(next.Address).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_closing.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<MemberLink?> ConnectToAsync(Uri address)
    {
        var channel = new MemberChannel(address, _settings);
        MemberLink? link = null;
        Unformed = null;
        try
        {
            var member = await DescribeAsync(channel, _settings.ConnectTimeout).ConfigureAwait(false);
            if (await JudgeAsync(address, member).ConfigureAwait(false) is { } reason)
            {
                Note(address, reason);
                return null;
            }

            return link = Use(new MemberLink(address, channel), member);
        }
        catch (CallException failure)
        {
            Note(
                address,
                failure.Message,
                failure.IsOfTls || failure.Code == StatusCode.Unauthenticated,
                failure.Code == StatusCode.Unauthenticated
            );
            return null;
        }
        finally
        {
            if (link is null)
            {
                channel.Dispose();
            }
        }
    }

    /// <summary>Why a member that answers cannot be used; null when it can.</summary>
    private async Task<string?> JudgeAsync(Uri address, DescribeReply member)
    {
        if (!Guid.TryParse(member.ClusterId, out var cluster))
        {
            Unformed = member;
            return "its cluster is not formed yet.";
        }

        if (_cluster is null)
        {
            await CompareListedAsync(address, cluster, member).ConfigureAwait(false);
            _cluster ??= cluster;
        }

        if (cluster == _cluster && WrongCluster is null)
        {
            return null;
        }

        var reason = WrongCluster?.Message ?? $"{Shown(address)} is a member of cluster {cluster}, not of {_cluster}.";
        lock (_lock)
        {
            _book.Exclude(address, reason);
            if (_book.AllExcluded is { } all)
            {
                WrongCluster ??= new OrdoRefusedException(
                    OrdoRefusal.WrongCluster,
                    $"{all} List the members of the intended cluster. If it was restored, restart this application."
                );
            }
        }

        LogWrongCluster(reason);
        return reason;
    }

    /// <summary>
    /// Finds, before the first id, listed members of another cluster: with them nobody can say which cluster is meant.
    /// </summary>
    private async Task CompareListedAsync(Uri address, Guid cluster, DescribeReply member)
    {
        var known = member
            .Members.Select(each => MemberAddress.TryParse(each.Address, address, out var at) ? at : null)
            .Append(address)
            .ToHashSet();
        var others = await Task.WhenAll(_listed.Where(each => !known.Contains(each)).Select(ClusterOfAsync))
            .ConfigureAwait(false);
        var strangers = others.Where(other => other.Cluster is { } theirs && theirs != cluster).ToList();
        if (strangers.Count > 0)
        {
            WrongCluster = new OrdoRefusedException(
                OrdoRefusal.WrongCluster,
                $"The endpoints belong to several clusters: {Shown(address)} to {cluster}, {Shown(strangers[0].Address)} to {strangers[0].Cluster}. List the members of one, or set ClusterId."
            );
        }
    }

    private async Task<(Uri Address, Guid? Cluster)> ClusterOfAsync(Uri address)
    {
        using var channel = new MemberChannel(address, _settings);
        try
        {
            var member = await DescribeAsync(channel, _settings.CompareTimeout).ConfigureAwait(false);
            return (address, Guid.TryParse(member.ClusterId, out var cluster) ? cluster : null);
        }
        catch (CallException)
        {
            return (address, null); // It is judged when it is used.
        }
    }

    private MemberLink? Use(MemberLink link, DescribeReply member)
    {
        lock (_lock)
        {
            if (_closing.IsCancellationRequested)
            {
                return null;
            }

            foreach (var each in member.Members)
            {
                if (MemberAddress.TryParse(each.Address, link.Address, out var address))
                {
                    _book.Add(address);
                }
            }

            _current = link;
        }

        OrdoClientTelemetry.Connected(Shown(link.Address));
        LogConnected((int)member.AnsweredBy, Shown(link.Address));
        return link;
    }

    private void Note(Uri address, string reason, bool isUntrusted = false, bool isUnknown = false)
    {
        lock (_lock)
        {
            _book.Failed(address, _settings.Now, isUntrusted);
            LastFailure = reason.StartsWith(Shown(address), StringComparison.Ordinal)
                ? reason
                : $"{Shown(address)}: {reason}";
            Untrusted =
                _book.AllUntrusted && isUnknown ? new OrdoRefusedException(OrdoRefusal.NotAllowed, LastFailure)
                : _book.AllUntrusted
                    ? new OrdoNotDoneException(
                        $"No member is trusted: a certificate must be for its member's address and have a root that this machine trusts (SSL_CERT_FILE names a file of roots). Last: {LastFailure}"
                    )
                : null;
        }

        LogUnreachable(Shown(address), reason);
    }

    private Task<DescribeReply> DescribeAsync(MemberChannel channel, TimeSpan limit) =>
        channel.CallAsync(Calls.Describe, new DescribeRequest(), limit, _closing);

    private static string Shown(Uri address) => address.GetLeftPart(UriPartial.Authority);

    [LoggerMessage(EventId = 1, Level = LogLevel.Information, Message = "Connected to member {Member} at {Address}.")]
    private partial void LogConnected(int member, string address);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "Lost {Address}: {Reason}")]
    private partial void LogLost(string address, string reason);

    [LoggerMessage(EventId = 3, Level = LogLevel.Debug, Message = "{Address} is of no use now: {Reason}")]
    private partial void LogUnreachable(string address, string reason);

    [LoggerMessage(EventId = 4, Level = LogLevel.Error, Message = "A listed member is not used: {Reason}")]
    private partial void LogWrongCluster(string reason);
}
