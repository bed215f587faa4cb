using System.Text;
using Ordo.Systems.FileSystem;
using Ordo.Systems.FileSystem.Core;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Checks that a message between Files servers, with its client command, survives a round trip.</summary>
/// <remarks>
/// The input is parsed twice: as it is, and with its comma-separated fields converted to base64 as on the wire.
/// </remarks>
internal sealed class FilesMessageTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        FuzzInput.FromTexts(
            "election,1,2,3,0",
            "higher_id,1,2,3,4",
            "lower_id,1,2,3,4",
            "coordinator,1,2,3,4,1",
            "follower_info,1,2,3,4,5,6,7",
            "leader_info,1",
            "history_conflict",
            "new_epoch,4611686018427387903",
            "epoch_acknowledge",
            "history_replay,1",
            "new_leader,1,2",
            "new_leader_acknowledge",
            "new_leader_commit,1",
            "transaction_request,create a,1",
            "transaction_proposal,append a b  c,1,2,3",
            "transaction_acknowledge,1,2",
            "transaction_commit,create a,1,2,3",
            "heartbeat_acknowledge,1",
            Base64StringListCodec.Encode("heartbeat", "1")
        );

    protected override bool Execute(byte[] input)
    {
        var text = Encoding.UTF8.GetString(input);
        if ((TryParse(Base64StringListCodec.Encode(text.Split(','))) ?? TryParse(text)) is not { } message)
        {
            return false;
        }

        Check(TryParse(FilesPeerMessageCodec.Format(message)) == message, "The message changed in a round trip.");
        return true;
    }

    private static Message? TryParse(string line)
    {
        try
        {
            return FilesPeerMessageCodec.Parse(line);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
