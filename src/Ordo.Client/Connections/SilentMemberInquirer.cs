using Microsoft.Extensions.Logging;

namespace Ordo.Client.Connections;

/// <summary>Moves the client away from a silent member if another member says that the cluster has left it.</summary>
/// <remarks>The questions run in the background, and the old connection stays open.</remarks>
/// <param name="targets">The addresses that the client may ask, and to which it may move.</param>
internal sealed partial class SilentMemberInquirer(
    IReadOnlyList<Uri> targets,
    OpenConnections connections,
    MemberStatusReader statusReader,
    ILogger logger
)
{
    private readonly Lock _lock = new();

    /// <summary>The latest question about a silent member to each endpoint.</summary>
    private readonly Dictionary<Uri, Task> _inquiries = [];

    /// <summary>Returns a task that ends with the questions that are pending now.</summary>
    public Task WhenIdleAsync()
    {
        lock (_lock)
        {
            return Task.WhenAll(_inquiries.Values);
        }
    }

    /// <summary>Asks each other endpoint about a silent member, unless its previous answer is still pending.</summary>
    public void AskAbout(MemberConnection silent)
    {
        lock (_lock)
        {
            foreach (var address in targets.Where(address => address != silent.Address))
            {
                if (_inquiries.GetValueOrDefault(address) is null or { IsCompleted: true })
                {
                    _inquiries[address] = DetachedExecutionContext.RunAsync(() => InquireAsync(silent, address));
                }
            }
        }
    }

    private async Task InquireAsync(MemberConnection silent, Uri address)
    {
        var other = await statusReader.TryGetStatusAsync(address).ConfigureAwait(false);
        if (other is null || !SilentMemberRule.HasClusterLeft(silent.MemberId, other.Status))
        {
            return;
        }

        if (connections.TryMove(silent, other.Connection))
        {
            LogLeftSilentMember(MemberAddress.Format(address), silent.MemberId);
        }

        // Calls can also be waiting on a connection from which the client has already moved.
        silent.Channel.Interrupt();
    }

    [LoggerMessage(
        EventId = 7,
        Level = LogLevel.Warning,
        Message = "Moved to {Address}, because member {Member} is silent and the cluster has gone on without it."
    )]
    private partial void LogLeftSilentMember(string address, uint member);
}
