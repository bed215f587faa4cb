using Google.Protobuf;

namespace Ordo.Client.Requests;

/// <summary>The consecutively numbered requests that one item of a frame represents.</summary>
/// <remarks>
/// <para>
/// If several callers each want one number of the same sequence, or each publish one message to the same topic, the
/// client merges their requests and divides the resulting range among them. The cluster then executes one command
/// instead of many. The client never delays a request to form a group, and never requests IDs in advance.
/// </para>
/// <para>
/// While an attempt may have been executed, every retry must be the identical item, even if some callers have timed
/// out. The item has the group's last request number. The session therefore keeps the stored response for as long as
/// any request of the group is pending.
/// </para>
/// </remarks>
/// <param name="Payload">The request of the item. It never changes.</param>
/// <param name="PayloadBytes">An upper bound for its encoded size.</param>
internal readonly record struct RequestGroup(
    ulong FirstNumber,
    ulong LastNumber,
    ulong Nonce,
    IMessage Payload,
    int PayloadBytes
)
{
    public bool IsMerged => LastNumber > FirstNumber;
}
