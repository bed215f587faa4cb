using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>The configured and the discovered members, with the backoff and the latest failure of each.</summary>
/// <remarks>It is thread-safe, and takes no other lock while it holds its own.</remarks>
internal sealed partial class KnownMembers
{
    private readonly ClientSettings _settings;
    private readonly ILogger _logger;
    private readonly MemberSelector _memberSelector;
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<Uri, MemberCallException> _connectFailures = [];

    public KnownMembers(ClientSettings settings, ILogger logger)
    {
        _settings = settings;
        _logger = logger;
        _memberSelector = new MemberSelector(settings.Random, settings.MaxBackoff);
        ConfiguredEndpoints = [.. settings.Endpoints.Distinct()];
        foreach (var address in ConfiguredEndpoints)
        {
            _memberSelector.AddMember(address);
        }
    }

    public IReadOnlyList<Uri> ConfiguredEndpoints { get; }

    /// <summary>Why the last connection failed, or null if none has.</summary>
    public string? LastFailureMessage { get; private set; }

    /// <summary>The members whose latest connection attempt failed, and why.</summary>
    public IReadOnlyDictionary<Uri, MemberCallException> ConnectFailures => _connectFailures.ToArray().ToDictionary();

    /// <summary>
    /// The error for calls while TLS or authentication keeps failing at every member. Otherwise, null.
    /// </summary>
    public OrdoException? CertificateTrustError { get; private set; }

    /// <inheritdoc cref="MemberSelector.SelectNext"/>
    public (Uri Address, TimeSpan Delay)? SelectNext()
    {
        lock (_lock)
        {
            return _memberSelector.SelectNext(_settings.ElapsedSinceCreation);
        }
    }

    /// <inheritdoc cref="MemberSelector.GetAvailable"/>
    public List<Uri> GetAvailable()
    {
        lock (_lock)
        {
            return [.. _memberSelector.GetAvailable(_settings.ElapsedSinceCreation)];
        }
    }

    /// <summary>Returns the configured and the discovered addresses.</summary>
    public List<Uri> GetAddresses()
    {
        lock (_lock)
        {
            return [.. _memberSelector.Addresses];
        }
    }

    /// <summary>Adds the voters that the member at <paramref name="source"/> has listed.</summary>
    public void Learn(Uri source, Cluster description)
    {
        lock (_lock)
        {
            foreach (var member in description.Members.Where(member => !member.Learner))
            {
                if (
                    MemberAddress.TryParse(member.Address, source, out var address)
                    && EndpointPolicy.Allows(address, _settings.Token is not null, _settings.AllowInsecureToken)
                )
                {
                    _memberSelector.AddMember(address);
                }
            }
        }
    }

    /// <summary>Records that a member has answered a connection attempt, even if it turns out to be unusable.</summary>
    public void RecordAnswer(Uri address) => _connectFailures.TryRemove(address, out _);

    /// <inheritdoc cref="MemberSelector.RecordSuccess"/>
    public void RecordSuccess(Uri address)
    {
        lock (_lock)
        {
            _memberSelector.RecordSuccess(address);
        }
    }

    /// <inheritdoc cref="MemberSelector.RecordDisconnect"/>
    public void RecordDisconnect(Uri address, string reason)
    {
        lock (_lock)
        {
            _memberSelector.RecordDisconnect(address, _settings.ElapsedSinceCreation);
            LastFailureMessage = $"{MemberAddress.Format(address)}: {reason}";
        }
    }

    /// <summary>Increases the backoff of a member that is unreachable or unusable.</summary>
    /// <param name="failure">The failed request for the member's status, if there was one.</param>
    public void RecordConnectFailure(Uri address, string reason, MemberCallException? failure = null)
    {
        if (failure is not null)
        {
            _connectFailures[address] = failure;
        }

        var isUntrusted = failure is { IsTlsFailure: true } or { IsAuthenticationFailure: true };
        var message = $"{MemberAddress.Format(address)}: {reason}";
        lock (_lock)
        {
            _memberSelector.RecordFailure(address, _settings.ElapsedSinceCreation, isUntrusted);
            LastFailureMessage = message;
            CertificateTrustError = _memberSelector.AreAllMembersUntrusted
                ? CreateTrustError(address, failure, message)
                : null;
        }

        LogUnreachable(MemberAddress.Format(address), reason);
    }

    /// <summary>Stops using an address that belongs to another cluster.</summary>
    /// <returns>The error for all calls if no other member is left. Otherwise, null.</returns>
    public OrdoRejectedException? Exclude(Uri address, string detail)
    {
        var reason = $"{MemberAddress.Format(address)}: {detail}";
        bool wasLast;
        lock (_lock)
        {
            LastFailureMessage = reason;
            _memberSelector.ExcludeMember(address);
            wasLast = _memberSelector.AreAllMembersExcluded;
        }

        LogClusterMismatch(reason);
        return wasLast ? new OrdoRejectedException(OrdoErrorCode.ClusterMismatch, reason) : null;
    }

    private static OrdoException CreateTrustError(Uri address, MemberCallException? failure, string message)
    {
        if (failure is { IsAuthenticationFailure: true })
        {
            return new OrdoRejectedException(OrdoErrorCode.Unauthenticated, message);
        }

        return new OrdoUnavailableException(
            address.Scheme == Uri.UriSchemeHttps
                ? $"TLS failed with every member. {MemberCallException.TlsAdvice} Last error: {message}"
                : message
        );
    }

    [LoggerMessage(EventId = 3, Level = LogLevel.Debug, Message = "Cannot use {Address}: {Reason}")]
    private partial void LogUnreachable(string address, string reason);

    [LoggerMessage(EventId = 4, Level = LogLevel.Error, Message = "Ignoring a member of another cluster. {Reason}")]
    private partial void LogClusterMismatch(string reason);
}
