namespace Ordo.Client;

/// <summary>Converts the values of one type to and from bytes.</summary>
internal interface IValueSerializer
{
    byte[] Serialize(object? value);

    object? Deserialize(ReadOnlyMemory<byte> data);
}
