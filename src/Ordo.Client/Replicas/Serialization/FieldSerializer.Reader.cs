using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Ordo.Client;

internal sealed partial class FieldSerializer
{
    /// <summary>Reads one object graph, in the order in which it was written.</summary>
    [RequiresUnreferencedCode(ReplicaFactory.ReflectionWarning)]
    [RequiresDynamicCode(ReplicaFactory.ReflectionWarning)]
    private sealed class ObjectGraphReader(FieldSerializer serializer)
    {
        // Double the depth limit, because each nested object can need two levels of JSON: the object and the array of
        // its items.
        private static readonly JsonDocumentOptions DocumentOptions = new() { MaxDepth = (2 * MaxDepth) + 4 };

        private readonly Dictionary<int, object> _objectsById = [];
        private readonly Dictionary<string, Type?> _typesByName = [];

        /// <summary>
        /// The actions that fill sets and dictionaries after all objects have been read. Filling them earlier could
        /// hash or sort a key incorrectly, because a key in a reference cycle may still have unset fields.
        /// </summary>
        private readonly List<Action> _deferredCollectionFills = [];

        public object? Read(ReadOnlyMemory<byte> data)
        {
            using var document = JsonDocument.Parse(data, DocumentOptions);
            var root = ReadValue(document.RootElement[0], serializer._rootType, owner: null);
            foreach (var postponed in document.RootElement.EnumerateArray().Skip(1))
            {
                var value = _objectsById[postponed.GetProperty(ReferencePropertyName).GetInt32()];
                ReadFields(postponed, value, TypeShape.ForType(value.GetType()), owner: null);
            }

            _deferredCollectionFills.ForEach(fill => fill());
            return root;
        }

        private object? ReadValue(JsonElement json, Type declaredType, StateField? owner)
        {
            if (json.ValueKind == JsonValueKind.Null)
            {
                return null;
            }

            if (json.ValueKind != JsonValueKind.Object)
            {
                return ReadScalar(json, TypeShape.ForType(declaredType), owner);
            }

            if (json.TryGetProperty(ReferencePropertyName, out var reference))
            {
                return _objectsById.GetValueOrDefault(reference.GetInt32())
                    ?? throw CreateDeserializationException(
                        owner,
                        "the serializer cannot restore a circular reference that passes through an immutable "
                            + "collection or a comparer"
                    );
            }

            if (json.TryGetProperty(StaticInstancePropertyName, out var name))
            {
                return serializer._staticInstancesByName.GetValueOrDefault(name.GetString()!)
                    ?? throw CreateDeserializationException(
                        owner,
                        $"the checkpoint refers to the static field {name}, which does not exist"
                    );
            }

            var shape = ReadTypeShape(json, declaredType, owner);
            if (shape.IsScalar)
            {
                var content = json.TryGetProperty(ValuePropertyName, out var found) ? found : json;
                return RegisterObjectId(json, ReadScalar(content, shape, owner)!);
            }

            if (shape.CollectionShape is { } collection)
            {
                return ReadCollection(json, collection, owner);
            }

            var value = RegisterObjectId(json, shape.CreateInstance());
            ReadFields(json, value, shape, owner);
            return value;
        }

        private TypeShape ReadTypeShape(JsonElement json, Type declaredType, StateField? owner)
        {
            var expected = TypeShape.ForType(declaredType).Type;
            var type = expected;
            if (json.TryGetProperty(TypePropertyName, out var property))
            {
                var name = property.GetString()!;
                if (!_typesByName.TryGetValue(name, out var found))
                {
                    if (_typesByName.Count == MaxTypesPerCheckpoint)
                    {
                        throw CreateDeserializationException(
                            owner,
                            $"the checkpoint exceeds the limit of {MaxTypesPerCheckpoint} different types"
                        );
                    }

                    _typesByName[name] = found = serializer.ResolveAllowedType(name);
                }

                type = found
                    ?? throw CreateDeserializationException(
                        owner,
                        $"the type {name[..Math.Min(name.Length, MaxTypeNameLength)]} is unknown"
                    );
            }

            var shape = TypeShape.ForType(type);
            return
                shape.UnsupportedReason is null && type.IsAssignableTo(expected) && (shape.IsScalar || !type.IsAbstract)
                ? shape
                : throw CreateDeserializationException(
                    owner,
                    $"the checkpoint contains a value of type {type}, which is not allowed for this field"
                );
        }

        private object? ReadScalar(JsonElement json, TypeShape shape, StateField? owner)
        {
            try
            {
                return shape.IsScalar ? ScalarSerializer.Read(json, shape.Type) : throw new JsonException();
            }
            catch (Exception failure) when (failure is JsonException or FormatException)
            {
                throw CreateDeserializationException(
                    owner,
                    $"the saved value is not of type {TypeShape.FormatTypeName(shape.Type)}"
                );
            }
        }

        private object ReadCollection(JsonElement json, CollectionShape collection, StateField? owner)
        {
            if (!json.TryGetProperty(ItemsPropertyName, out var savedItems))
            {
                throw CreateDeserializationException(owner, "the saved value is not a collection");
            }

            var arguments = new object?[collection.ConstructorArgumentTypes.Length];
            if (json.TryGetProperty(ConstructorArgumentsPropertyName, out var savedArguments))
            {
                arguments =
                [
                    .. collection.ConstructorArgumentTypes.Select(
                        (type, index) => ReadValue(savedArguments[index], type, owner)
                    ),
                ];
            }

            // Check an array's declared length before allocating the array. Otherwise, a small corrupt or malicious
            // checkpoint could make this process allocate gigabytes.
            if (!collection.ArgumentsMatchItemCount(arguments, savedItems.GetArrayLength()))
            {
                throw CreateDeserializationException(
                    owner,
                    "the checkpoint is corrupt, because the saved length of the array differs from the "
                        + "number of saved items"
                );
            }

            var value = collection.CreateEmptyCollection(arguments);
            if (!collection.IsImmutable)
            {
                RegisterObjectId(json, value);
            }

            var items = new List<object?>(savedItems.GetArrayLength());
            foreach (var item in savedItems.EnumerateArray())
            {
                items.Add(ReadValue(item, collection.ItemType, owner));
            }

            if (collection is { UsesComparer: true, IsImmutable: false })
            {
                _deferredCollectionFills.Add(() => collection.AddItems(value, items));
                return value;
            }

            return RegisterObjectId(json, collection.AddItems(value, items));
        }

        private void ReadFields(JsonElement json, object value, TypeShape shape, StateField? owner)
        {
            foreach (var property in json.EnumerateObject())
            {
                if (shape.FindField(property.Name) is { } field)
                {
                    field.FieldInfo.SetValue(
                        value,
                        ReadValue(property.Value, field.FieldInfo.FieldType, field.GetFieldForErrorMessage(owner))
                    );
                }
                else if (property.Name is not (IdPropertyName or ReferencePropertyName or TypePropertyName))
                {
                    throw CreateDeserializationException(
                        owner,
                        $"{TypeShape.FormatTypeName(shape.Type)} has no field or property {property.Name}"
                    );
                }
            }
        }

        private object RegisterObjectId(JsonElement json, object value)
        {
            if (json.TryGetProperty(IdPropertyName, out var id))
            {
                _objectsById[id.GetInt32()] = value;
            }

            return value;
        }

        private JsonException CreateDeserializationException(StateField? owner, string reason) =>
            new($"{owner?.ToString() ?? TypeShape.FormatTypeName(serializer._rootType)} cannot be restored: {reason}.");
    }
}
