# docker build --tag synod .      docs/how-to/containers.md says how to run it.
ARG BASE=node:26-trixie-slim

FROM ${BASE} AS build
WORKDIR /source
COPY package.json package-lock.json ./
# The native packages come with their binaries.
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json ./
COPY scripts scripts
COPY src src
RUN npm run build && npm prune --omit=dev --ignore-scripts --no-audit --no-fund

FROM ${BASE}
WORKDIR /opt/synod
COPY --from=build /source/node_modules node_modules
COPY --from=build /source/dist dist
COPY package.json LICENSE ./
COPY src/bin.js src/
COPY ops ops
RUN ln -s /opt/synod/src/bin.js /usr/local/bin/synod
# The volume goes here. A new named volume takes this folder's owner. There is no VOLUME, as an unnamed one is easily lost.
RUN install -d -o 1000 -g 1000 /var/lib/synod
WORKDIR /var/lib/synod
ENV SYNOD_CONFIG=/var/lib/synod MALLOC_ARENA_MAX=2
USER 1000:1000
EXPOSE 6680
ENTRYPOINT ["synod"]
CMD ["container"]
