# Build this image in the folder of an unpacked release: docker build -t ordo .
FROM mcr.microsoft.com/dotnet/runtime-deps:10.0
COPY ordo librocksdb.so /usr/local/bin/
COPY LICENSE THIRD-PARTY-NOTICES /usr/share/doc/ordo/
RUN install --directory --owner=$APP_UID --mode=700 /data
USER $APP_UID
VOLUME /data
EXPOSE 7410 7412
ENTRYPOINT ["ordo"]
CMD ["serve", "--config", "/etc/ordo/ordo.json", "--data", "/data"]
