using System.Globalization;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Traces;

/// <summary>
/// Selects packets by the arguments of a script command. An argument is a link (<c>1->2</c>, <c>1->*</c> or
/// <c>*->2</c>), a message kind, or an ordinal such as <c>#2</c> for the second match. An empty filter selects all
/// packets.
/// </summary>
internal sealed class PacketFilter
{
    private readonly string _senderIdPattern = "*";
    private readonly string _receiverIdPattern = "*";
    private readonly string? _messageKind;
    private readonly int _selectedMatchOrdinal;

    public PacketFilter(IEnumerable<string> args)
    {
        foreach (var arg in args)
        {
            if (arg.Contains("->", StringComparison.Ordinal))
            {
                (_senderIdPattern, _receiverIdPattern) = (arg.Split("->")[0], arg.Split("->")[1]);
            }
            else if (arg[0] == '#')
            {
                _selectedMatchOrdinal = int.Parse(arg[1..], CultureInfo.InvariantCulture);
            }
            else
            {
                _messageKind = arg;
            }
        }
    }

    public List<Packet> SelectPackets(IEnumerable<Packet> packets)
    {
        var matches = packets.Where(Matches).ToList();
        return _selectedMatchOrdinal == 0 ? matches : matches.Slice(_selectedMatchOrdinal - 1, 1);
    }

    public bool Matches(Packet packet) =>
        (_senderIdPattern == "*" || _senderIdPattern == packet.From.ToString())
        && (_receiverIdPattern == "*" || _receiverIdPattern == packet.To.ToString())
        && (_messageKind is null || _messageKind == TraceFormatter.Format(packet.Message).Split(' ')[0]);
}
