# The image of the command. Its context is a folder with one archive that pack.sh has written for the image's architecture:
#   ./pack.sh artifacts/release linux-x64
#   docker build --file eng/command.Dockerfile --tag coordination artifacts/release
FROM mcr.microsoft.com/dotnet/runtime-deps:11.0
ARG ARCHIVE=coordination-*-linux-x64.tar.gz
# Other images copy /coordination from here.
ADD $ARCHIVE /
ENV PATH=/coordination:$PATH
# Its address is 127.0.0.1 by default, which nobody outside a container reaches.
ENV Coordination__Urls=http://0.0.0.0:8080
USER $APP_UID
EXPOSE 8080
ENTRYPOINT ["/coordination/coordination"]
CMD ["host"]
